/** Which releases of Envoy the sidecar runs. */

/** Older releases normalise some paths differently, which the open paths rely on, and lack fields of our configuration. */
const least = { major: 1, minor: 40 };

const remedy = `use this release's sidecar image, or build yours with ENVOY_IMAGE=envoyproxy/envoy:v${least.major}.${least.minor}-latest`;

/** Why the Envoy that printed this for `--version` is refused, if it is. The format is `version: COMMIT/1.40.0/Clean/RELEASE/…`. */
export function versionProblem(printed: string): string | undefined {
  const [, version, major, minor] = /version: [^/\s]*\/((\d+)\.(\d+)\.[^/\s]+)\//.exec(printed) ?? [];
  const needed = `the sidecar needs Envoy ${least.major}.${least.minor} or later`;
  if (version === undefined) return `does not tell its version, and ${needed}: ${remedy}`;
  const isOlder = (Number(major) - least.major || Number(minor) - least.minor) < 0;
  return isOlder ? `is Envoy ${version}, and ${needed}: ${remedy}` : undefined;
}
