/** Runs the suites of this folder on one API server and one Keycloak. `node --test FILE` runs one alone. */

import './prepare-realm.suite.ts';
import './registration.suite.ts';
import './drift.suite.ts';
import './repair.suite.ts';
import './tightening.suite.ts';
import './company.suite.ts';
import './adoption.suite.ts';
import './released-clients.suite.ts';
import './outage.suite.ts';
import './rotation.suite.ts';
import './long-tasks.suite.ts';
import './migration.suite.ts';
import './mcp-login.suite.ts';
import './dynamic-registration.suite.ts';
import './uninstall.suite.ts';
// Last, because it deletes the CRD.
import './removal.suite.ts';
