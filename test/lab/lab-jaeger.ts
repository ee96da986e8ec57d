// The collector of a lab: a Jaeger beside the cluster, which pods reach at the default address of `trace.endpoint`.
import { exclusively } from './exclusive.ts';
import { jaegerAt, type StoredSpan, startJaeger, treeOf } from './jaeger.ts';
import { LabError } from './lab-error.ts';
import { applyTo, nodeLab, serviceOutside } from './outside-service.ts';
import { besideLab, theLab } from './owner.ts';
import { isRunning } from './process-identity.ts';
import type { Report } from './progress.ts';

/** Returns the lab's running Jaeger, or starts a new, empty one. */
export function ensureLabJaeger(lab: string, report: Report) {
  const { hostAddress: address } = nodeLab(lab, 'Jaeger');
  const owner = theLab(lab, 'jaeger');
  const onWait = (): void => report('Waiting for another command that starts the Jaeger of this lab …');
  return exclusively(`jaeger ${owner.dir}`, onWait, async () => {
    const runs = besideLab(lab).some((each) => each.component === 'jaeger' && isRunning(each));
    const jaeger = runs ? jaegerAt(owner.dir) : await startJaeger(address, owner);
    const service = { namespace: 'observability', name: 'otel-collector', port: 4317 };
    await applyTo(
      lab,
      owner.dir,
      serviceOutside(service, { address, port: Number(new URL(jaeger.endpoints.grpc).port) }),
    );
    return jaeger;
  });
}

const shown = 5;

/** The trace with this id as a tree, or else the newest traces, for `npm run lab -- trace`. */
export async function labTraces(lab: string, report: Report, id?: string): Promise<string> {
  const jaeger = await ensureLabJaeger(lab, report);
  if (id !== undefined) {
    const spans = await jaeger.trace(id);
    if (spans.length === 0) throw new LabError(`Jaeger has no trace ${id}. ${whyNoTrace}`);
    return treeText(id, spans);
  }
  const found = await Promise.all((await jaeger.services()).map((service) => jaeger.tracesOf(service, shown)));
  const spans = [...new Map(found.flat().map((span) => [span.spanId, span])).values()];
  const traces = Map.groupBy(
    spans.toSorted((a, b) => a.begunAtMs - b.begunAtMs),
    ({ traceId }) => traceId,
  );
  const trees = [...traces].slice(-shown).map(([traceId, all]) => treeText(traceId, all));
  return trees.length > 0 ? trees.join('\n\n') : noTrace;
}

const noTrace = `Jaeger runs as otel-collector.observability:4317, and has no trace yet. Call an agent, and ask again.
A sidecar that has found no collector before looks again within five minutes, or when its pod is restarted.`;

const whyNoTrace = `Spans arrive a few seconds after a call ends, and only if the call was sampled.
Calls that were made before the first "trace" command started Jaeger are not recorded.`;

function treeText(id: string, spans: readonly StoredSpan[]): string {
  return [`Trace ${id}`, ...treeOf(spans, lineOf)].join('\n');
}

function lineOf({ service, kind, name, tookMs, attributes }: StoredSpan): string {
  const host = kind === 'client' ? attributes['server.address'] : undefined;
  const outcome = attributes['error.type'] ?? attributes['http.response.status_code'];
  const what = `${service}: ${name}${host === undefined ? '' : ` → ${host}`}`;
  return [what, `${tookMs.toFixed(1)} ms`, ...(outcome === undefined ? [] : [outcome])].join('  ');
}
