/** A Pulumi program with the platform and one agent, as docs/pulumi.md shows it. */

import * as pulumi from '@pulumi/pulumi';
import * as rossoctl from 'rossoctl/pulumi';

const config = new pulumi.Config();

const platform = new rossoctl.Platform('rossoctl', {
  images: { registry: config.require('registry') },
  keycloak: true,
  namespaces: [{ name: 'shop' }, { name: 'team1' }],
  featureGates: { injectTools: true },
});

const weather = new rossoctl.Agent('weather', {
  platform,
  namespace: 'shop',
  image: config.require('image'),
  secretEnv: { OPENAI_API_KEY: config.requireSecret('openaiKey') },
});

export const { url, clientId } = weather;
export const { issuer, tokenUrl } = platform;
// For the stacks of other teams.
export { platform };
