/** Starts the fleet page in the browser. */

import { render } from 'preact';
import { App } from './app.tsx';

render(<App />, document.body);
