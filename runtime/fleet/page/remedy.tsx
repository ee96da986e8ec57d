/** What to do, in the words of the reference. Of its Markdown, code stays code, and the pages that it links to are named at the end. */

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

/** Links are relative to the reference. */
function pageOf(to: string): string {
  return to.includes('://') ? to : `docs/reference/${to}`.replace('reference/../', '');
}
