/** The Pulumi program of a team whose platform is in another stack, as docs/pulumi.md shows it. */

import * as rossoctl from 'rossoctl/pulumi';

const platform = rossoctl.Platform.fromStack('acme/platform/dev');

const search = new rossoctl.Tool('search', {
  platform,
  namespace: 'team1',
  image: 'registry.example/search:2.0.1',
  runtime: { identity: { callers: ['team1/research'] } },
});

const research = new rossoctl.Agent(
  'research',
  { platform, namespace: 'team1', image: 'registry.example/research:1.4.0', env: { SEARCH_URL: search.url } },
  { customTimeouts: { create: '2m' } },
);

export const { url, clientId } = research;
