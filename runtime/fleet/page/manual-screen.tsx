/**
 * The screen for a section of the manual that a remedy links to. These pages are bundled with the operator and loaded
 * on demand.
 */

import { useLayoutEffect } from 'preact/hooks';
import { sectionOf } from '../../api/manual.ts';
import { useManual } from './fetch.ts';
import { announceHeading } from './focus.ts';
import { Blocks, ManualLink } from './markdown.tsx';

export function ManualScreen({ page, section }: { readonly page: string; readonly section: string }) {
  const pages = useManual();
  useLayoutEffect(announceHeading);
  if (pages === undefined) return <p class="loading">Loading…</p>;
  const found = Object.hasOwn(pages, page) ? sectionOf(pages[page] ?? '', section) : undefined;
  if (found === undefined) {
    return (
      <div class="blank">
        <h1>This part of the manual is not here</h1>
        <p>
          The operator has only the pages that its remedies refer to. Read{' '}
          <code>{section ? `${page}#${section}` : page}</code> in the repository.
        </p>
      </div>
    );
  }
  return (
    <>
      <p class="above">
        From the manual:{' '}
        <ManualLink to="" from={page}>
          {page}
        </ManualLink>
      </p>
      <h1>{found.title.replaceAll('`', '')}</h1>
      <div class="manual">
        <Blocks text={found.text} from={page} />
      </div>
    </>
  );
}
