/** Prints the commands that the user can try after the demo has ended. */

import path from 'node:path';
import { labKubeconfigPath } from '../../test/lab/locations.ts';
import { labCommand } from './cluster.ts';
import type { Narration } from './narration.ts';

/** `servers` names the servers that are still running outside the cluster, if there are any. */
export function showNextSteps(tell: Narration, lab: string, servers: string | undefined): void {
  const done = `Done. The cluster is still up${servers === undefined ? '' : `, with ${servers} beside it`}`;
  tell.step(done);
  const rossoctl = `KUBECONFIG=${path.relative(process.cwd(), labKubeconfigPath(lab))} npx rossoctl`;
  if (servers !== undefined) {
    tell.say(`the traces of calls (run it once before them, to start Jaeger):  ${labCommand(lab, 'trace')}`);
    tell.say(`a token for an agent:  ${labCommand(lab, 'token')} CLIENT-ID`);
  }
  tell.say(`look around:  ${labCommand(lab, 'kubectl')} get agentruntimes,agentcards,networkpolicies,pods -A`);
  tell.say(`why a call was refused, by the request_id of its answer:  ${rossoctl} why ID`);
  tell.say('what would be injected, and why:  npx rossoctl inject -f FILE --explain');
  tell.note('');
  tell.note(`${done}. Next:`);
  if (servers !== undefined) tell.note('  deploy an agent of your own:  docs/first-agent.md');
  tell.note(`  see the agents:               ${rossoctl} status`);
  tell.note(`  the same in a browser:        ${rossoctl} dashboard`);
  tell.note(`  remove all of it:             ${labCommand(lab, 'down')}`);
}
