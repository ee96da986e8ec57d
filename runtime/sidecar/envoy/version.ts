/** Checks that the Envoy binary is recent enough for the sidecar. */

/**
 * Older releases lack fields that our configuration uses. They also normalise some paths differently, which matters for
 * the paths that need no token.
 */
const minVersion = { major: 1, minor: 40 };

const remedy = `use this release's sidecar image, or build yours with ENVOY_IMAGE=envoyproxy/envoy:v${minVersion.major}.${minVersion.minor}-latest`;

/**
 * Takes the output of `envoy --version`, which looks like `version: COMMIT/1.40.0/Clean/RELEASE/…`. Returns why that
 * Envoy is not supported, or undefined if it is.
 */
export function versionProblem(printed: string): string | undefined {
  const [, version, major, minor] = /version: [^/\s]*\/((\d+)\.(\d+)\.[^/\s]+)\//.exec(printed) ?? [];
  const needed = `the sidecar needs Envoy ${minVersion.major}.${minVersion.minor} or later`;
  if (version === undefined) return `does not report its version, and ${needed}: ${remedy}`;
  const isOlder = (Number(major) - minVersion.major || Number(minor) - minVersion.minor) < 0;
  return isOlder ? `is Envoy ${version}, and ${needed}: ${remedy}` : undefined;
}
