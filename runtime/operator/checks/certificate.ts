/**
 * The check `webhook-certificate`: the operator's certificate must not be close to expiry, and every `caBundle` must
 * trust it.
 */

import { type CheckOutcome, failed, ok, warning } from '../../api/checks.ts';
import { certificatesIn, isIssuedBy } from '../../engine/certificates/authority.ts';
import { bundlesIn } from '../../engine/certificates/webhook-configuration.ts';
import type { LiveReader } from '../../engine/types.ts';
import { configurationsOf } from '../certificates.ts';
import type { Settings } from '../settings.ts';

/**
 * Renewal is overdue below this share of the lifetime. The operator and cert-manager both renew when a third is left.
 */
const overdueShare = 1 / 5;

interface CertificateCheckInput {
  readonly settings: Settings;
  readonly live: LiveReader;
  readonly now: Date;
}

/** A missing webhook configuration is ignored here, because the check `webhook-reachable` reports it. */
export async function webhookCertificate(
  pem: string,
  { settings, live, now }: CertificateCheckInput,
): Promise<CheckOutcome> {
  const chain = certificatesIn(pem);
  const [leaf] = chain;
  const remedy =
    settings.certificates === 'files'
      ? 'The issuer of the mounted certificate, such as cert-manager, must renew it and fill in caBundle. Check the status of its Certificate.'
      : 'The operator should renew the certificate and fill in caBundle itself. Check its log, and make sure that nothing else writes that field.';
  if (leaf === undefined) return failed(`The operator has no certificate. ${remedy}`);
  const trusts = (bundle: string) =>
    certificatesIn(bundle).some((authority) =>
      chain.some((each) => each.fingerprint256 === authority.fingerprint256 || isIssuedBy(each, authority)),
    );
  for (const { kind, name } of configurationsOf(settings)) {
    const found = await live.get(kind, { name });
    if (found !== undefined && !bundlesIn(found).every(trusts)) {
      return failed(`The caBundle of ${kind.kind} ${name} does not trust the operator's certificate. ${remedy}`);
    }
  }
  const [beginMs, endMs] = [leaf.validFromDate.getTime(), leaf.validToDate.getTime()];
  const leftMs = endMs - now.getTime();
  const end = leaf.validToDate.toISOString().replace('.000', '');
  if (leftMs <= 0) return failed(`The operator's certificate expired at ${end}. ${remedy}`);
  if (leftMs < overdueShare * (endMs - beginMs))
    return warning(`The operator's certificate expires at ${end}, and should have been renewed. ${remedy}`);
  return ok(`The API server trusts the operator's certificate, which is valid until ${end}.`);
}
