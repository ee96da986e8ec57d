/** Moves the keyboard and screen reader focus when the screen changes, as a browser does when it loads a new page. */

/** Focuses the main element, which holds the focus until the new screen has a heading. */
export function focusContent(): void {
  const main = document.querySelector('main');
  if (main === null) return;
  main.tabIndex = -1;
  main.addEventListener('blur', () => main.removeAttribute('tabindex'), { once: true });
  main.focus({ preventScroll: true });
}

/**
 * Sets the tab's title from the heading. If the main element has the focus, moves it to the heading so that screen
 * readers announce it.
 */
export function announceHeading(): void {
  const heading = document.querySelector('h1');
  if (heading === null) return;
  document.title = `${heading.textContent} · rossoctl`;
  heading.tabIndex = -1;
  if (document.activeElement?.tagName === 'MAIN') heading.focus({ preventScroll: true });
}
