/** Starts the fleet page in the browser. */

import { render } from 'preact';

render(<h1>Fleet</h1>, document.body);
