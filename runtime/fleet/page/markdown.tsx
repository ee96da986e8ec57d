/**
 * Renders the subset of Markdown that remedies and the manual use. It creates elements directly and never parses HTML,
 * so untrusted text cannot inject markup.
 */

import type { ComponentChildren } from 'preact';
import { linkTo } from './page-route.ts';

interface Props {
  readonly text: string;
  /** The page of the manual that links are relative to. */
  readonly from: string;
}

/** Code spans are matched first, because names that users chose are quoted as code and must not become links. */
const spans = /(`[^`]+`|\*\*[^*]+\*\*|\*\w[^*`]*\*|\[[^\]]+\]\([^)\s]+\))/;

export function Inline({ text, from }: Props) {
  const parts = text.split(spans).map((part, at): ComponentChildren => {
    if (at % 2 === 0) return part;
    if (part.startsWith('`')) return <code>{part.slice(1, -1)}</code>;
    if (/^\*\w/.test(part)) return <i>{part.slice(1, -1)}</i>;
    if (part.startsWith('*'))
      return (
        <b>
          <Inline text={part.slice(2, -2)} from={from} />
        </b>
      );
    const [words = '', to = ''] = part.slice(1, -1).split('](');
    return (
      <ManualLink to={to} from={from}>
        <Inline text={words} from={from} />
      </ManualLink>
    );
  });
  return <>{parts}</>;
}

/** Renders a link if `to` is a page of the manual, and plain text otherwise. */
export function ManualLink({
  to,
  from,
  children,
}: {
  readonly to: string;
  readonly from: string;
  readonly children: ComponentChildren;
}) {
  const url = URL.parse(to, `manual:/${from}`);
  if (url?.protocol !== 'manual:' || !/^\/docs\/.*\.md$/.test(url.pathname)) return <>{children}</>;
  return <a href={linkTo({ screen: 'manual', page: url.pathname.slice(1), section: url.hash.slice(1) })}>{children}</a>;
}

export function Blocks({ text, from }: Props) {
  // The parts with odd indexes are fenced code blocks.
  const parts = text.split(/^ *```.*\n?/m).flatMap((part, at) =>
    at % 2 === 1
      ? [<pre class="card">{part}</pre>]
      : part
          .split(/\n{2,}/)
          .filter((block) => block.trim() !== '')
          .map((block) => <Block text={block.trim()} from={from} />),
  );
  return <>{parts}</>;
}

function Block({ text, from }: Props) {
  if (text.startsWith('#'))
    return (
      <h2>
        <Inline text={text.replace(/^#+ /, '')} from={from} />
      </h2>
    );
  if (text.startsWith('|')) return <MarkdownTable text={text} from={from} />;
  if (text.startsWith('![')) return null;
  if (!/^(?:-|\d+\.) /.test(text))
    return (
      <p>
        <Inline text={text} from={from} />
      </p>
    );
  const items = text
    .split(/^(?:-|\d+\.) /m)
    .slice(1)
    .map((item) => (
      <li>
        <Inline text={item} from={from} />
      </li>
    ));
  return text.startsWith('-') ? <ul>{items}</ul> : <ol>{items}</ol>;
}

function MarkdownTable({ text, from }: Props) {
  const [titles = [], , ...rows] = text.split('\n').map((line) =>
    line
      .split(/(?<!\\)\|/)
      .slice(1, -1)
      .map((cell) => cell.trim().replaceAll('\\|', '|')),
  );
  return (
    <div class="card">
      <table>
        <thead>
          <tr>
            {titles.map((title) => (
              <th scope="col">
                <Inline text={title} from={from} />
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((cells) => (
            <tr>
              {cells.map((cell, at) => (
                <td data-title={titles[at]}>
                  <Inline text={cell} from={from} />
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
