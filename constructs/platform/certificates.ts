/**
 * Creates the cert-manager Issuers and Certificates for the webhooks. It is used only with `certificates:
 * 'cert-manager'`.
 */

import { Construct } from 'constructs';
import { install } from '../../runtime/api/names.ts';
import { platformObject } from './platform-objects.ts';

/** Who issues and rotates the webhooks' serving certificate: the operator itself, or a cert-manager in the cluster. */
export type CertificateSource = 'self-managed' | 'cert-manager';

const component = 'certificates';
const api = 'cert-manager.io/v1';
const tenYears = '87600h';
/** Maximum length of a common name (RFC 5280 appendix A.1). */
const maxCommonNameLength = 64;

/**
 * The Certificate that the operator mounts, signed by a dedicated CA. Renewing it therefore changes no `caBundle`, and
 * the API server trusts both the old and the new certificate. The CA keeps its key, so its own renewal is seamless too.
 */
export class CertManagerCertificate extends Construct {
  /** The annotation that makes cert-manager write the CA into a webhook configuration. */
  readonly injectCaAnnotations: Readonly<Record<string, string>>;

  constructor(scope: Construct, id: string, namespace: string) {
    super(scope, id);
    const selfSigned = 'rossoctl-selfsigned';
    const authority = 'rossoctl-authority';
    const certificate = install.webhookService;
    const object = (id: string, kind: 'Issuer' | 'Certificate', name: string, spec: object): void =>
      void platformObject(this, id, { apiVersion: api, kind, name, namespace, component, content: { spec } });
    object('issuer', 'Issuer', selfSigned, { selfSigned: {} });
    object('authority', 'Certificate', authority, {
      isCA: true,
      commonName: `${authority}.${namespace}`.slice(0, maxCommonNameLength),
      secretName: authority,
      duration: tenYears,
      issuerRef: { kind: 'Issuer', name: selfSigned },
      privateKey: { algorithm: 'ECDSA', size: 256, rotationPolicy: 'Never' },
    });
    object('authority-issuer', 'Issuer', authority, { ca: { secretName: authority } });
    object('certificate', 'Certificate', certificate, {
      secretName: install.certificateSecret,
      dnsNames: webhookHosts(namespace),
      issuerRef: { kind: 'Issuer', name: authority },
      privateKey: { algorithm: 'ECDSA', size: 256, rotationPolicy: 'Always' },
    });
    this.injectCaAnnotations = { 'cert-manager.io/inject-ca-from': `${namespace}/${certificate}` };
  }
}

/** Names under which the API server calls the webhook Service. */
function webhookHosts(namespace: string): readonly string[] {
  const service = `${install.webhookService}.${namespace}.svc`;
  return [service, `${service}.cluster.local`];
}
