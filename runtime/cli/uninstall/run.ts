/**
 * `rossoctl uninstall`: removes the platform and its labels and sidecars, and leaves the workloads running. It also
 * works if the operator is already gone.
 */

import type { ClientRemoval } from '../../api/client-removal.ts';
import type { Log, ObjectRef } from '../../engine/types.ts';
import { type InstalledObjects, textOf } from '../../operator/install/installed-objects.ts';
import { ChoiceError, type ChosenInstall, textOf as installText } from '../../operator/install/installs.ts';
import { meshLabelsText } from '../../operator/install/mesh-labels.ts';
import { createUninstaller, type Uninstaller } from '../../operator/install/uninstall.ts';
import { instanceText, nameList } from '../../operator/option-values.ts';
import { type Arguments, checked, valueOf } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import { connectionOf } from '../cluster/connection.ts';
import type { Terminal } from '../command.ts';
import { withProgress } from '../progress.ts';

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const [unexpected] = given.positionals;
  if (unexpected !== undefined) throw new CliError(`unexpected argument ${unexpected}; uninstall takes flags only`);
  const within = Number(valueOf(given, 'within') ?? 300);
  if (!(within > 0 && within <= 86_400))
    throw new CliError('--within: a number of seconds from 1 to 86400 is expected');
  const uninstaller = createUninstaller({
    connection: await connectionOf(given),
    asked: {
      namespace: valueOf(given, 'namespace'),
      instance: checked(given, 'instance', instanceText),
      namespaces: checked(given, 'namespaces', nameList),
    },
    log: failuresTo(terminal),
    report: (line) => terminal.err(line),
    withinMs: within * 1000,
  });
  try {
    const found = await withProgress(terminal, 'reading the cluster', uninstaller.find());
    const { gates, monitoring, operators, resources, networkPolicies } = found;
    const objects = [...gates, ...monitoring, ...operators, ...resources, ...networkPolicies];
    const every = [...objects.map(textOf), ...found.meshNamespaces.map(meshLabelsText)];
    reportOtherInstalls(found.install, terminal);
    const withClients = given.switches.has('oauth-clients');
    reportClients(found, withClients, terminal);
    if (every.length === 0) {
      const where = found.install.others.length === 0 ? 'the platform is left in this cluster' : 'this install is left';
      terminal.out(`nothing of ${where} but what its manifests hold\n`);
      return exitCodes.ok;
    }
    const mayDelete = reportClosedAgents(found, terminal);
    if (!given.switches.has('yes')) {
      terminal.out(`${every.join('\n')}\n`);
      terminal.err(`${every.length} objects would be deleted; do it with --yes`);
      return exitCodes.ok;
    }
    return mayDelete ? await removeAll(uninstaller, found, withClients, terminal) : exitCodes.denied;
  } catch (error) {
    if (error instanceof ChoiceError) throw new CliError(error.message);
    if (error instanceof Error && 'code' in error)
      throw new CliError(`the cluster cannot be read or changed: ${error.message}`);
    throw error;
  } finally {
    await uninstaller.close();
  }
}

async function removeAll(uninstaller: Uninstaller, found: InstalledObjects, withClients: boolean, terminal: Terminal) {
  if (withClients) {
    const removals = await withProgress(terminal, 'removing OAuth clients', uninstaller.removeOAuthClients(found));
    if (!reportRemovals(removals, terminal)) return exitCodes.denied;
  }
  let left = found.resources.length;
  const removing = uninstaller.run(found, (count) => (left = count));
  const progressText = () => `uninstalling: ${left} of ${found.resources.length} AgentRuntimes and AgentCards are left`;
  return reportRemaining(await withProgress(terminal, progressText, removing), terminal);
}

/** Warns that deleting this install's manifests can remove objects that other installs need. */
function reportOtherInstalls({ namespaces, others }: ChosenInstall, terminal: Terminal): void {
  if (namespaces !== undefined) {
    const none = 'none, because other installs watch all of them; their agents stay as they are';
    terminal.err(`namespaces of this install: ${namespaces.length === 0 ? none : namespaces.join(', ')}`);
  }
  if (others.length === 0) return;
  terminal.err(
    `there is ${others.map(installText).join(', and ')}: keep what they share with this one, the CRDs and signature-label-protection`,
  );
}

function reportClients({ oauthClients, operators }: InstalledObjects, withClients: boolean, terminal: Terminal): void {
  if (withClients && operators.length === 0) {
    throw new CliError(
      '--oauth-clients: only the operator can remove clients, and it is gone. Install it again, or leave the flag out and delete them at the identity provider',
    );
  }
  const counted = `OAuth clients of these AgentRuntimes: ${oauthClients}`;
  if (withClients)
    terminal.err(
      `${counted}. With --yes the operator removes them and its unused ones, except those that are retained`,
    );
  else if (oauthClients > 0)
    terminal.err(`${counted}. They stay, with their Secrets; --oauth-clients removes them while the operator runs`);
}

/** Warns about quarantined agents. Returns false if there are any, because nothing may then be deleted. */
function reportClosedAgents({ closedAgents }: InstalledObjects, terminal: Terminal): boolean {
  if (closedAgents.length === 0) return true;
  terminal.err(
    `nothing is deleted while agents are in quarantine, because their pods would come back without sidecars: ${closedAgents.join(', ')}. Delete their workloads or scale them to zero, then: rossoctl release NAME -n NAMESPACE`,
  );
  return false;
}

/**
 * Prints what happened to each OAuth client. Returns false if a removal failed, because the operator must then stay
 * installed.
 */
function reportRemovals(removals: readonly ClientRemoval[], terminal: Terminal): boolean {
  for (const { outcome, text } of removals) terminal.out(`${outcome}: ${text}\n`);
  const count = (wanted: ClientRemoval['outcome']) => removals.filter(({ outcome }) => outcome === wanted).length;
  terminal.err(`OAuth clients: ${count('removed')} removed, ${count('kept')} kept`);
  if (count('failed') === 0) return true;
  terminal.err(
    'some OAuth clients may be left, so the operator stays installed. Run it again, or without --oauth-clients to leave them',
  );
  return false;
}

function reportRemaining(left: readonly ObjectRef[], terminal: Terminal): number {
  if (left.length === 0) {
    terminal.out('nothing is left but what the manifests hold: kubectl delete -R -f DIR, or pulumi destroy\n');
    return exitCodes.ok;
  }
  terminal.out(`${left.map(textOf).join('\n')}\n`);
  terminal.err(
    `${left.length} objects are left; the lines above say why. Run it again, with a longer --within if the deletions are just slow`,
  );
  return exitCodes.denied;
}

/** A log that prints only warnings and errors. */
function failuresTo(terminal: Terminal): Log {
  const print = (message: string, fields: Readonly<Record<string, unknown>> = {}): void => {
    const { namespace, name, reason } = fields;
    terminal.err([message, namespace, name, reason].filter((part) => typeof part === 'string').join(': '));
  };
  const log: Log = { debug: () => {}, info: () => {}, warn: print, error: print, child: () => log };
  return log;
}
