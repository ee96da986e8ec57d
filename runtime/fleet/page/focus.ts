/** Takes keyboard and screen reader to a new screen, as a browser does with a new page. */

/** Holds the focus until the screen has a heading. */
export function focusContent(): void {
  const main = document.querySelector('main');
  if (main === null) return;
  main.tabIndex = -1;
  main.addEventListener('blur', () => main.removeAttribute('tabindex'), { once: true });
  main.focus({ preventScroll: true });
}

/** The heading names the tab, and takes over the focus from `focusContent`, so that it is read out. */
export function announceHeading(): void {
  const heading = document.querySelector('h1');
  if (heading === null) return;
  document.title = `${heading.textContent} · rossoctl`;
  heading.tabIndex = -1;
  if (document.activeElement?.tagName === 'MAIN') heading.focus({ preventScroll: true });
}
