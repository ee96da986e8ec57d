/** For each alert: series with which it fires, and nearly the same with which it must not. */

/** Values by series, in the notation of `promtool test rules`, one a minute. */
export type Inputs = Readonly<Record<string, string>>;

export interface Case {
  readonly alert: string;
  readonly fires: Inputs;
  /** Replaces series of `fires`. */
  readonly quiet: Inputs;
  readonly labels?: Readonly<Record<string, string>>;
  readonly summary: string;
  /** When it is looked at. Default 35. */
  readonly minute?: number;
}

const steady = (value: number) => `${value}x70`;
const rising = (perMinute: number) => `0+${perMinute}x70`;
/** A counter that rose for one minute, five minutes before it is looked at. */
const blip = '0x29 9x40';
const gone = '_x70';

/** One series decides. */
const by = (series: string, fires: string, quiet: string, more: Inputs = {}) => ({
  fires: { ...more, [series]: fires },
  quiet: { [series]: quiet },
});

const clients = (state: string) => `rossoctl_oauth_clients{realm="agents",state="${state}"}`;
const paused = 'rossoctl_idp_paused{realm="agents"}';
const agent = { namespace: 'team1', agent: 'weather' };
const up = 'up{job="rossoctl-sidecars",namespace="team1",pod="weather-0"}';
const ofPod = (name: string, more = '') => `rossoctl_sidecar_${name}{namespace="team1",pod="weather-0",${more}}`;
const claim = (name: string) => ({
  [`rossoctl_sidecar_info{namespace="team2",pod="liar",agent="${name}"}`]: steady(1),
});
/** Beside another team's pod that claims two agents. */
const pod = { [up]: steady(1), [ofPod('info', 'agent="weather"')]: steady(1), ...claim('one'), ...claim('two') };
const bucket = (le: string) => ofPod('decision_seconds_bucket', `direction="outbound",le="${le}"`);
const decided = (decision: string, reason: string) =>
  ofPod('decisions_total', `direction="inbound",decision="${decision}",reason="${reason}"`);

export const cases: readonly Case[] = [
  {
    alert: 'OperatorDown',
    ...by('rossoctl_build_info{}', gone, steady(1)),
    summary: 'No replica of the operator responds to Prometheus. Agent pods cannot start while the operator is down.',
  },
  {
    alert: 'NoLeader',
    ...by('leader_election_master_status{pod="a"}', steady(0), steady(1), {
      'leader_election_master_status{pod="b"}': steady(0),
    }),
    summary: 'No replica of the operator holds the Lease, so no change and no quarantine takes effect.',
  },
  {
    alert: 'WebhookUnusable',
    ...by('rossoctl_webhook_configuration_fault{name="rossoctl-injector"}', steady(1), steady(0)),
    labels: { name: 'rossoctl-injector' },
    summary: 'The webhook configuration rossoctl-injector is missing or wrong.',
  },
  {
    alert: 'WebhookUnusable',
    ...by('rossoctl_webhook_reachable{}', steady(0), steady(1)),
    summary: 'The API server cannot reach the webhooks.',
  },
  {
    alert: 'WebhookFails',
    ...by('controller_runtime_webhook_requests_total{webhook="inject",code="500"}', rising(1), blip, {
      'controller_runtime_webhook_requests_total{webhook="inject",code="200"}': rising(9),
    }),
    labels: { webhook: 'inject' },
    summary: 'The webhook inject is returning errors.',
  },
  {
    alert: 'CertificateNotRenewed',
    ...by('rossoctl_webhook_certificate_expiry_seconds{}', steady(19 * 86_400), steady(29 * 86_400)),
    minute: 61,
    summary: "The webhooks' certificate expires in 19d 0h 0m 0s.",
  },
  {
    alert: 'ConfigurationRefused',
    ...by('rossoctl_sidecars{state="held-back"}', steady(3), steady(0)),
    summary: 'The configuration of 3 pods is held back; the last valid configuration stays in effect.',
  },
  {
    alert: 'ConfigurationRefused',
    ...by('rossoctl_config_last_reload_success{file="config.yaml"}', steady(0), steady(1)),
    labels: { file: 'config.yaml' },
    summary: 'The file config.yaml is invalid; the last valid configuration stays in effect.',
  },
  {
    alert: 'InstallationFault',
    ...by('rossoctl_installation_fault{kind="CustomResourceDefinition",name="cards"}', steady(1), steady(0)),
    labels: { kind: 'CustomResourceDefinition', name: 'cards' },
    summary: 'CustomResourceDefinition cards is missing, outdated or left over from another install.',
  },
  {
    alert: 'AgentRuntimesInError',
    ...by('rossoctl_agentruntimes{phase="Error"}', steady(2), steady(0), {
      'rossoctl_agentruntimes{phase="Pending"}': steady(5),
    }),
    summary: '2 AgentRuntimes are in phase Error.',
  },
  {
    alert: 'PodsWithoutSidecar',
    ...by('rossoctl_pods_without_sidecars{namespace="team1",agentruntime="weather"}', steady(2), '_x25 2x45'),
    labels: { namespace: 'team1', agentruntime: 'weather' },
    summary: '2 pods of team1/weather accept calls without a token.',
  },
  {
    alert: 'RolloutStuck',
    ...by('rossoctl_rollout_waiting{}', steady(4), '4x9 3x9 2x9 1x9'),
    summary: '4 workloads wait for a restart, and the queue is not moving.',
  },
  ...['refused', 'waiting', 'disconnected'].map((state) => ({
    alert: 'ChangeNotInForce',
    ...by(`rossoctl_sidecars{state="${state}"}`, steady(2), steady(0), {
      'rossoctl_sidecars{state="older"}': steady(9),
    }),
    labels: { state },
    summary: `Changes do not take effect in 2 pods: ${state}.`,
  })),
  ...[
    by(clients('failed'), steady(1), steady(0)),
    by(paused, steady(1), steady(0), { [clients('pending')]: steady(1) }),
    by(clients('pending'), steady(1), steady(0), { [paused]: steady(1) }),
  ].map((inputs) => ({
    alert: 'ClientsNotRegistered',
    ...inputs,
    labels: { realm: 'agents' },
    summary: 'The operator cannot register OAuth clients in agents.',
  })),
  {
    alert: 'SidecarsNotScraped',
    ...by(up, steady(0), '1x30 0x39'),
    labels: { namespace: 'team1' },
    summary: 'Prometheus cannot reach 1 sidecars in team1, so their alerts cannot fire.',
  },
  ...[-1, 1_900].map((seconds) => ({
    alert: 'IssuerKeysMissing',
    ...by(ofPod('jwks_age_seconds'), steady(seconds), steady(300), pod),
    labels: agent,
    summary: "1 pods of team1/weather cannot fetch the issuer's keys.",
  })),
  {
    // A sidecar of an older release, which has no `rossoctl_sidecar_info`.
    alert: 'IssuerKeysMissing',
    ...by(ofPod('jwks_age_seconds'), steady(-1), steady(300), { [up]: steady(1) }),
    labels: { ...agent, agent: 'weather-0' },
    summary: "1 pods of team1/weather-0 cannot fetch the issuer's keys.",
  },
  {
    alert: 'CallsFailHere',
    ...by(decided('refuse', 'no-audience'), rising(1), blip, { ...pod, [decided('refuse', 'audience')]: rising(9) }),
    labels: { ...agent, direction: 'inbound', reason: 'no-audience' },
    summary: 'The sidecar of team1/weather fails inbound calls: no-audience.',
  },
  {
    alert: 'TokenExchangeFails',
    ...by(ofPod('token_fetches_total', 'result="misconfigured"'), rising(1), blip, pod),
    labels: { ...agent, result: 'misconfigured' },
    summary: 'team1/weather cannot get tokens for its calls: misconfigured.',
  },
  ...[500, -60].map((seconds) => ({
    alert: 'IdentityEnds',
    ...by(ofPod('svid_expiry_seconds'), steady(seconds), steady(seconds > 0 ? 1_800 : 0), pod),
    labels: agent,
    summary: 'The SPIFFE identity of team1/weather expires within ten minutes, or has expired.',
  })),
  {
    alert: 'SpireAgentAway',
    ...by(ofPod('workload_api_connected'), steady(0), '1x30 0x39', pod),
    labels: agent,
    summary: '1 pods of team1/weather cannot reach their SPIRE agent.',
  },
  {
    alert: 'EnvoyRefuses',
    ...by(ofPod('discovery_responses_total', 'type="Secret",result="refused"'), '0x30 1x39', '0x9 1x60', pod),
    labels: { ...agent, type: 'Secret' },
    summary: 'Envoy has rejected a Secret in a pod of team1/weather.',
  },
  {
    alert: 'DecisionsSlow',
    ...by(bucket('1'), rising(980), rising(995), {
      ...pod,
      [bucket('2.5')]: rising(1_000),
      [bucket('+Inf')]: rising(1_000),
    }),
    labels: { ...agent, direction: 'outbound' },
    summary: 'The sidecar of team1/weather delays 1% of outbound calls for over a second.',
  },
  {
    alert: 'AgentFails',
    ...by(ofPod('responses_total', 'direction="inbound",class="5xx"'), rising(10), rising(4), {
      ...pod,
      [ofPod('responses_total', 'direction="inbound",class="2xx"')]: rising(90),
      [ofPod('responses_total', 'direction="outbound",class="5xx"')]: rising(90),
    }),
    labels: agent,
    summary: 'team1/weather answers 10% of its calls with 5xx.',
  },
  // Too few, and too small a share.
  ...[{ [decided('refuse', 'expired')]: rising(50) }, { [decided('pass', 'token')]: rising(900) }].map((quiet) => ({
    alert: 'RefusalsRise',
    fires: {
      ...pod,
      [decided('refuse', 'expired')]: rising(120),
      [decided('pass', 'token')]: rising(120),
      [decided('pass', 'bypass')]: rising(900),
    },
    quiet,
    labels: agent,
    summary: 'team1/weather refuses 50% of its calls.',
  })),
  {
    alert: 'SpansLost',
    ...by(ofPod('spans_total', 'result="failed"'), rising(1), blip, {
      ...pod,
      [ofPod('spans_total', 'result="no-collector"')]: rising(9),
    }),
    labels: { ...agent, result: 'failed' },
    summary: 'Spans of team1/weather do not reach the collector: failed.',
  },
];
