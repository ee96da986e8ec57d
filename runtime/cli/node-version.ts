/** Checks whether this version of Node can run the CLI and read a cluster. */

/** The HTTP client needs Node 22.19, but the constructs and Pulumi programs also run on earlier releases. */
export function canReadCluster(nodeVersion: string = process.versions.node): boolean {
  const [major = 0, minor = 0] = nodeVersion.split('.').map(Number);
  return major > 22 || (major === 22 && minor >= 19);
}
