/** The input of the SPIRE operand controller's decision: its settings and the state of the cluster. */

import type { Layers } from '../../config/layers.ts';
import type { Operand, Role } from './kinds.ts';
import type { Definition } from './watches.ts';

export type Operands = Readonly<Record<Role, Operand | undefined>>;

export interface OperandSettings {
  /** Identifies this install, because each install has its own namespace. */
  readonly operatorNamespace: string;
  /** The trust domain to use if no layer sets `spiffe.trustDomain`. If it is empty, the compiled default is used. */
  readonly trustDomain: string;
  readonly clusterName: string;
  /** The issuer of JWT-SVIDs, whose host is also that of the discovery provider's Route. Default: derived from the trust domain. */
  readonly jwtIssuer?: string;
}

export interface Observed extends OperandSettings {
  /** The parent's CRD. */
  readonly definition: Definition;
  /** The operands in the cluster. Undefined until all five CRDs are served and their watches have synced. */
  readonly live: Operands | undefined;
  /** Whether this process has seen a parent since the CRD was created. */
  readonly hadParent: boolean;
  /** Whether the SPIFFE CSIDriver exists, which any installation of SPIRE may have created. */
  readonly hasCsiDriver: boolean;
  /** The file and platform layers. */
  readonly layers: Layers;
}
