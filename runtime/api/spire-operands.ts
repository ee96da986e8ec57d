/** Decides whether an install sets up SPIRE on OpenShift. The operator and its RBAC roles share this rule. */

/**
 * SPIRE serves the whole cluster, so an install that watches only some namespaces manages it only if the setting asks
 * for that.
 */
export function managesSpireOperands(setting: 'auto' | false | undefined, isNamespaced: boolean): boolean {
  return setting === undefined ? !isNamespaced : setting === 'auto';
}
