/** Generates docs/reference/checks.md from the table of the checks that `rossoctl doctor` runs. */

import { probeRow, type Row, rows } from '../../runtime/cli/doctor/table.ts';
import { code, pageText, sentence, table } from './markdown.ts';

const intro = `This page lists the checks of \`rossoctl doctor\`. [Check an installation](../troubleshooting.md#check-an-installation) says how to use it.

Checks by *you* use your own permissions. Checks by the *operator* run in its pod and use only the platform's configuration, so they never call
an address that a namespace or an AgentRuntime sets. They need permission to [see the fleet](../fleet-page.md), and are
\`unknown\` with \`fleet: false\`.`;

export function checksPage(): string {
  const groups = [...Map.groupBy([...rows, probeRow], ({ group }) => group)];
  const parts = groups.flatMap(([group, own]) => [
    `## ${sentence(group).slice(0, -1)}`,
    table(
      ['check', 'by', 'looks at', 'if it is not ok'],
      own.map((row) => [
        code(row.id),
        row.source === 'operator' ? 'operator' : 'you',
        `${row.description}${when(row)}`,
        row.remedy,
      ]),
    ),
  ]);
  return pageText({ title: 'Checks', intro, parts });
}

function when({ run, runBeforeInstall }: Row): string {
  if (runBeforeInstall === undefined) return '';
  return ` ${run === undefined ? 'Only' : 'Also'} with \`--before-install\`.`;
}
