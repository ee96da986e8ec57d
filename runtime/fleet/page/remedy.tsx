/** Shows the remedy for a problem, with links to the manual and any YAML or command to paste. */

import { remedyParts } from '../../api/manual.ts';
import { Inline } from './markdown.tsx';

/**
 * Links in remedies are relative to this page of the reference. The operator does not bundle that page, so links to its
 * own anchors are shown as text.
 */
const from = 'docs/reference/conditions.md';

export function Remedy({ text: remedy }: { readonly text: string | undefined }) {
  if (!remedy) return null;
  const { text, paste } = remedyParts(remedy);
  return (
    <>
      <p class="remedy">
        <b>What to do</b> <Inline text={text.replaceAll(/\[([^\]]+)\]\(#[^)]*\)/g, '$1')} from={from} />
      </p>
      {paste && <pre class="paste">{paste}</pre>}
    </>
  );
}
