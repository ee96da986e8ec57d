/** What the SPIRE operand controller decides on. */

import type { Layers } from '../../config/layers.ts';
import type { Operand, Role } from './kinds.ts';
import type { Definition } from './watches.ts';

export type Operands = Readonly<Record<Role, Operand | undefined>>;

export interface OperandSettings {
  /** Tells this install from others: each has a namespace of its own. */
  readonly operatorNamespace: string;
  /** For a configuration that does not set `spiffe.trustDomain`. Empty: the compiled default. */
  readonly trustDomain: string;
  readonly clusterName: string;
  /** The issuer of JWT-SVIDs, whose host is also that of the discovery provider's Route. Default: derived from the trust domain. */
  readonly jwtIssuer?: string;
}

export interface Observed extends OperandSettings {
  /** The parent's CRD. */
  readonly definition: Definition;
  /** Undefined until all five kinds are served and listed. */
  readonly live: Operands | undefined;
  /** Whether this process has seen a parent since the CRD was created. */
  readonly hadParent: boolean;
  /** Whether the cluster has the CSIDriver of any SPIRE. */
  readonly hasCsiDriver: boolean;
  /** The file and platform layers. */
  readonly layers: Layers;
}
