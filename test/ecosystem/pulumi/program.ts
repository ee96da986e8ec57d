/** The program of the test's project. One stack has the platform and an agent; the others have an agent of a team each. */

import * as pulumi from '@pulumi/pulumi';
import * as rossoctl from 'rossoctl/pulumi';

const config = new pulumi.Config();
const registry = config.getObject<rossoctl.ImagesArgs>('images');
const served = { image: 'lab.local/demo-agent:1', user: 1000, resources: { requests: { cpu: '10m' }, limits: {} } };

class Build extends pulumi.CustomResource {}

function withPlatform(images: rossoctl.ImagesArgs) {
  const platform = new rossoctl.Platform('rossoctl', {
    images,
    keycloak: true,
    replicas: 1,
    namespaces: [{ name: 'shop' }, { name: 'team' }, { name: 'lost', defaults: { identity: { realm: 'nosuch' } } }],
  });
  // It stands for an image build: its ID is unknown until it is created.
  const build = new Build('kubernetes:core/v1:ConfigMap', 'build', {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'build', namespace: 'default' },
  });
  const agent = new rossoctl.Agent('weather', {
    ...served,
    platform,
    namespace: 'shop',
    image: build.id.apply(() => served.image),
    command: ['sh', '-c', 'echo "$API_KEY" > /tmp/index.html; trap "exit 0" TERM; httpd -f -p 8080 -h /tmp & wait'],
    env: { ISSUER: platform.issuer, API_KEY: config.requireSecret('apiKey') },
  });
  return { platform, agent };
}

function ofTeam() {
  const platform = rossoctl.Platform.fromStack('dev');
  const args = { ...served, platform, namespace: 'team', ...config.requireObject<object>('agent') };
  return { platform, agent: new rossoctl.Agent(pulumi.getStack(), args, config.getObject('options')) };
}

const made = registry === undefined ? ofTeam() : withPlatform(registry);

export const { url, clientId } = made.agent;
export const { issuer, tokenUrl, facts: platform } = made.platform;
