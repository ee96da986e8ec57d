/** The switch between the light and dark themes. The page follows the system's theme until the user chooses another. */

import { useLayoutEffect, useState } from 'preact/hooks';
import { Icon } from './icon.tsx';

const system = matchMedia('(prefers-color-scheme: dark)');

export function ThemeSwitch() {
  const [chosen, setChosen] = useState(() => stored((storage) => storage.getItem('theme')));
  const [systemTheme, setSystemTheme] = useState(system.matches ? 'dark' : 'light');
  const theme = chosen ?? systemTheme;
  useLayoutEffect(() => system.addEventListener('change', () => setSystemTheme(system.matches ? 'dark' : 'light')), []);
  useLayoutEffect(() => document.documentElement.setAttribute('data-theme', theme), [theme]);
  function toggle(): void {
    const other = theme === 'dark' ? 'light' : 'dark';
    // Switching back to the system's theme clears the choice, so that the page follows the system again.
    setChosen(other === systemTheme ? null : other);
    stored((storage) => (other === systemTheme ? storage.removeItem('theme') : storage.setItem('theme', other)));
  }
  return (
    <button type="button" title="Dark colours" aria-pressed={theme === 'dark'} onClick={toggle}>
      <Icon name="moon" />
    </button>
  );
}

/** Returns null if the browser blocks local storage. The choice then lasts until the page is closed. */
function stored<T>(use: (storage: Storage) => T): T | null {
  try {
    return use(localStorage);
  } catch {
    return null;
  }
}
