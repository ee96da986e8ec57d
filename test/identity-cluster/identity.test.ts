/** Runs the suites of this folder on one API server and one Keycloak. `node --test FILE` runs one alone. */

import './prepare-realm.suite.ts';
