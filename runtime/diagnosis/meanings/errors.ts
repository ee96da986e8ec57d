/** Explains each error code and what to do about it. The reference and `rossoctl help` print these texts. */

import type { Meanings } from './meanings.ts';

/** These codes appear in the log field `error.code` and in responses of the webhooks. */
export const errorMeanings: Meanings<string> = {
  API_ERROR:
    'The API server refused a request. The message has the method, the path, the status and the reason. The operator retries with backoff. If the status is 403, apply the synthesized roles to give the operator the missing permission.',
  API_UNREACHABLE:
    'The API server did not respond, or closed the connection. The operator retries, and its next read shows whether a write took effect.',
  NOT_SYNCED: 'A watch has not completed its first list. `/readyz?verbose` names the watch and the cause.',
  LOST_LEASE:
    'The Lease is held by another replica, or could not be renewed. The replica stops its controllers before it writes anything more. It keeps serving the webhooks, and competes for the Lease again.',
  KUBECONFIG_INVALID:
    "The kubeconfig or the ServiceAccount's files are invalid. The message names the file and the field.",
  BODY_EXCEEDS:
    'A body is larger than the limit, or arrives in thousands of tiny chunks. Ordinary clients and servers do not send such bodies, so find out who sent it.',
  ENVOY_UNSUPPORTED:
    'The Envoy in the image of `envoy-proxy` is older than 1.40, or cannot be run. Use the sidecar image of this release, or rebuild yours with a newer `ENVOY_IMAGE`.',
  INTERIM_OVERFLOW:
    'An agent or an identity provider keeps sending interim responses (1xx) instead of the final one. Check which server answers at that address.',
  CAPTURE_SETTINGS_INVALID:
    'The environment of `proxy-init` is invalid, and the message names each variable. The webhook writes these variables, so delete the pod to get a new one.',
  CAPTURE_FAILED:
    "`proxy-init` could not write or read back the rules that capture the pod's traffic, so the pod does not start. The message says what the node or the namespace lacks.",
  SIDECAR_SETTINGS_INVALID:
    'The environment of an injected container is invalid. The message names each variable and its problem. Kubernetes restarts the container, so a correction in the ConfigMap takes effect without a new pod.',
  CONFIG_INVALID:
    'The mounted configuration or feature gates are invalid when the operator starts. The message names the file, the line and the path. If a file becomes invalid later, the operator keeps its last valid content.',
  CERTIFICATE_FILES_INVALID:
    'The files in `--certificate-dir` are not a matching certificate and key. Check the Secret that cert-manager writes.',
  CERTIFICATE_SECRET_FOREIGN:
    "The Secret for the webhooks' certificate contains data that the operator did not write. Delete it, label it as the message says, or choose another name with `--certificate-secret`.",
  LIVE_FILE_INVALID: 'A mounted file is unreadable, is not a regular file, or is too large. The message names it.',
  WATCH_MALFORMED: 'A watch received a line that is not a valid event. The operator restarts the watch.',
  ADMISSION_MALFORMED: 'A request to a webhook is not a valid admission review. The message says why.',
  ADMISSION_DEADLINE: "A review did not finish within the API server's timeout.",
  ADMISSION_VERDICT:
    'A webhook tried to change an object in a request that deletes it. This is a bug, so please report it.',
  Usage:
    'A flag or environment variable of the operator is unknown or has an invalid value. The operator exits with code 2.',
};

/** The codes of errors during synthesis. */
export const synthesisMeanings: Meanings<string> = {
  Settings:
    'The settings of an environment are invalid. The message has the file, the line, the path and the correction. `npm run synth` exits with code 1.',
};
