/** Whether an install manages the SPIRE operands: one rule for the operator and for its roles. */

/** SPIRE serves the whole cluster, so an install that is confined to some namespaces manages it only when told to. */
export function managesSpireOperands(setting: 'auto' | false | undefined, isNamespaced: boolean): boolean {
  return setting === undefined ? !isNamespaced : setting === 'auto';
}
