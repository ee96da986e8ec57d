/** Shows one problem of an agent, with its reason, its start time and its remedy. */

import type { AgentKey, FleetTrouble } from '../../api/fleet.ts';
import { Icon } from './icon.tsx';
import { ManualLink } from './markdown.tsx';
import { AgentLink, stateWords, When } from './parts.tsx';
import { Remedy } from './remedy.tsx';

interface Props {
  readonly of: FleetTrouble;
  /** The agent to link to, for screens that list several agents. */
  readonly agent?: AgentKey;
  /** The number of other problems that the agent has. */
  readonly more?: number;
}

export function Trouble({ of, agent, more = 0 }: Props) {
  const { severity, reason, since, message, remedy } = of;
  return (
    <li>
      <Icon name={severity} />
      <div>
        <p class="line">
          {agent && <AgentLink agent={agent} />}
          {reason && <code>{reason}</code>}
          {more > 0 && <span class="quiet">and {more} more</span>}
          <span class="aside">
            {stateWords[severity]} {since && ['since ', <When time={since} />]}
          </span>
        </p>
        <p>
          {message.split(/\b(docs\/[\w/-]+\.md(?:#[\w-]+)?)/).map((part, at) =>
            at % 2 === 0 ? (
              part
            ) : (
              <ManualLink to={part} from="">
                {part}
              </ManualLink>
            ),
          )}
        </p>
        <Remedy text={remedy} />
      </div>
    </li>
  );
}
