/** What to do, in the words of the reference. Of its Markdown, code stays code and a link becomes the name of its page. */

export function Remedy({ text }: { readonly text: string | undefined }) {
  if (!text) return null;
  const plain = text.replaceAll(/\[([^\]]+)\]\(([^)]+)\)/g, (_, words: string, link: string) => words + pageOf(link));
  return (
    <p class="remedy">
      <b>What to do</b>
      <span>{plain.split('`').map((part, at) => (at % 2 === 1 ? <code>{part}</code> : part))}</span>
    </p>
  );
}

/** Links are relative to the reference. */
function pageOf(link: string): string {
  if (link.startsWith('#')) return '';
  return ` (${link.includes('://') ? link : `docs/reference/${link}`.replace('reference/../', '')})`;
}
