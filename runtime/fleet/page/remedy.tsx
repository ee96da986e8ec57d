/** What to do, in the words of the reference. Of its Markdown, code stays code, and the pages that it links to are named at the end. */

import { pageOf } from '../../api/manual.ts';

const link = /\[([^\]]+)\]\(([^)]+)\)/g;

export function Remedy({ text }: { readonly text: string | undefined }) {
  if (!text) return null;
  const parts = text.replaceAll(link, '$1').split('`');
  const pages = [...text.matchAll(link)].flatMap(([, , to = '']) => (to.startsWith('#') ? [] : pageOf(to)));
  return (
    <p class="remedy">
      <b>What to do</b> {parts.map((part, at) => (at % 2 === 1 ? <code>{part}</code> : part))}
      {pages.length > 0 && ` See ${pages.join(' and ')}.`}
    </p>
  );
}
