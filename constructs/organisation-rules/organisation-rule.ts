/** The base class for mixins that enforce an organisation's rules at synthesis. */

import type { IConstruct, IMixin } from 'constructs';

/**
 * A rule that fails synthesis when it is violated. Apply it with `app.with(rule)`, `chart.with(rule)` or on any other
 * construct. It also covers constructs that are added to that scope later, so the order of calls does not matter. It
 * changes nothing, runs after lazy values are known, and reports the path, field and remedy of each violation.
 */
export abstract class OrganisationRule implements IMixin {
  readonly #applied = new WeakSet<IConstruct>();

  /** Always true, because any construct may get children that the rule applies to. */
  supports(): boolean {
    return true;
  }

  /**
   * Registers a check of the construct and all its descendants at synthesis. Applying a rule twice has no further
   * effect.
   */
  applyTo(construct: IConstruct): void {
    if (this.#applied.has(construct)) return;
    this.#applied.add(construct);
    construct.node.addValidation({ validate: () => this.#violations(construct) });
  }

  /**
   * If nested scopes have the same rule, only the innermost scope reports a construct, so that each violation appears
   * once.
   */
  #violations(construct: IConstruct): string[] {
    return construct.node
      .findAll()
      .filter((each) => each.node.scopes.findLast((scope) => this.#applied.has(scope)) === construct)
      .flatMap((each) =>
        this.violations(each).map((violation) => (each === construct ? violation : `${each.node.path}: ${violation}`)),
      );
  }

  /** Checks one construct without its children. Each message should name the field and the remedy. */
  protected abstract violations(construct: IConstruct): readonly string[];
}
