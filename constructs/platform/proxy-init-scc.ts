/**
 * Creates the SecurityContextConstraints (SCC) with which OpenShift admits the `proxy-init` container. An admission
 * policy holds the pod's other containers to the limits of `restricted-v2`.
 */

import { Construct } from 'constructs';
import { Type } from 'typebox';
import { nameOfInstance, proxyInitScc } from '../../runtime/api/names.ts';
import { sccAnnotation, userRangeAnnotation } from '../../runtime/config/injection/id-ranges.ts';
import { compiledDefaults } from '../../runtime/config/schema/platform.ts';
import type { Violation } from '../../runtime/config/violation.ts';
import { AdmissionPolicy } from '../admission-policies/admission-policy.ts';
import { celString, valueAt } from '../admission-policies/cel.ts';
import { NamespaceName } from '../props/prop-schemas.ts';
import { platformObject } from './platform-objects.ts';
import { agentNamespaceViolations } from './watched-namespaces.ts';

/** Where OpenShift admits pods with `proxy-init`. */
export interface ProxyInitSccProps {
  /** The namespaces whose ServiceAccounts may use the SCC. They must exist when the platform is applied. */
  readonly namespaces: readonly string[];
}

export const ProxyInitSccSchema = Type.Object({ namespaces: Type.Array(NamespaceName, { maxItems: 4096 }) });

/** `own` is the operator's namespace. */
export function sccViolations(props: ProxyInitSccProps | undefined, own: string): readonly Violation[] {
  const { namespaces = [] } = props ?? {};
  return namespaces.flatMap((name, at) => agentNamespaceViolations(name, own, `proxyInitScc.namespaces[${at}]`));
}

interface SccOfInstall extends ProxyInitSccProps {
  readonly instance: string | undefined;
  /** The configured image of `proxy-init`. */
  readonly image: string | undefined;
}

const group = 'security.openshift.io';
const rbac = 'rbac.authorization.k8s.io';
const component = 'proxy-init-scc';

/**
 * A SecurityContextConstraints, a ClusterRole to use it with a RoleBinding in each namespace, and an admission policy. An SCC
 * applies to a whole pod, so without the policy any container there could be root with NET_ADMIN.
 */
export class ProxyInitScc extends Construct {
  constructor(scope: Construct, id: string, { namespaces, instance, image }: SccOfInstall) {
    super(scope, id);
    const name = nameOfInstance(proxyInitScc, instance);
    const policy = new OnlyProxyInit(this, 'policy', name, image ?? compiledDefaults.images.proxyInit);
    const scc = { apiVersion: `${group}/v1`, kind: 'SecurityContextConstraints', content: constraints };
    platformObject(this, 'scc', { ...scc, name, component }).node.addDependency(policy);
    const common = { apiVersion: `${rbac}/v1`, name, component };
    const rule = { apiGroups: [group], resources: [resource], resourceNames: [name], verbs: ['use'] };
    platformObject(this, 'role', { ...common, kind: 'ClusterRole', content: { rules: [rule] } });
    for (const namespace of new Set(namespaces)) {
      const roleRef = { apiGroup: rbac, kind: 'ClusterRole', name };
      const subjects = [{ apiGroup: rbac, kind: 'Group', name: `system:serviceaccounts:${namespace}` }];
      const binding = { ...common, kind: 'RoleBinding', namespace, content: { roleRef, subjects } };
      platformObject(this, `binding-${namespace}`, binding);
    }
  }
}

const resource = 'securitycontextconstraints';

/**
 * The same as `restricted-v2`, except that it allows any user and two more capabilities. It has no priority, so
 * OpenShift still chooses `restricted-v2` for every pod that meets it.
 */
const constraints = {
  runAsUser: { type: 'RunAsAny' },
  allowedCapabilities: ['NET_ADMIN', 'NET_BIND_SERVICE', 'NET_RAW'],
  requiredDropCapabilities: ['ALL'],
  allowPrivilegedContainer: false,
  allowPrivilegeEscalation: false,
  allowHostDirVolumePlugin: false,
  allowHostIPC: false,
  allowHostNetwork: false,
  allowHostPID: false,
  allowHostPorts: false,
  readOnlyRootFilesystem: false,
  fsGroup: { type: 'MustRunAs' },
  supplementalGroups: { type: 'RunAsAny' },
  seLinuxContext: { type: 'MustRunAs' },
  seccompProfiles: ['runtime/default'],
  volumes: ['configMap', 'csi', 'downwardAPI', 'emptyDir', 'ephemeral', 'persistentVolumeClaim', 'projected', 'secret'],
};

class OnlyProxyInit extends AdmissionPolicy {
  constructor(scope: Construct, id: string, name: string, image: string) {
    const resources = ['pods', 'pods/ephemeralcontainers'];
    const rule = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE', 'UPDATE'], resources };
    const spec = {
      failurePolicy: 'Fail',
      matchConstraints: { matchPolicy: 'Equivalent', resourceRules: [rule] },
      matchConditions: [{ name: 'admitted-by-the-scc', expression: isAdmittedBy(name) }],
      variables: variables(image),
      validations: validations(name, image),
    };
    super(scope, id, { name, component, spec });
  }
}

/**
 * Returns a CEL condition that is true if this SCC admitted the request. OpenShift records the SCC in a pod annotation.
 * It does not update the annotation when a debug container is added to a pod with a stricter SCC, so that case is
 * detected from permissions.
 */
function isAdmittedBy(name: string): string {
  const noted = `(${valueAt('object', ['metadata', 'annotations'], sccAnnotation)} + [""])[0]`;
  const mayUse = (who: string, scc: string) =>
    `${who}.group("${group}").resource("${resource}").namespace(request.namespace).name("${scc}").check("use").allowed()`;
  const account = 'authorizer.serviceAccount(request.namespace, object.spec.serviceAccountName)';
  const isDebugged = `request.?subResource.orValue("") == "ephemeralcontainers" && ${noted}.startsWith("restricted")`;
  return `${noted} == "${name}" || (${isDebugged} && ${mayUse(account, name)} && !${mayUse('authorizer', 'privileged')})`;
}

function variables(image: string) {
  const containersOf = (pod: string) =>
    ['initContainers', 'containers', 'ephemeralContainers']
      .map((list) => `dyn(${pod}).spec.?${list}.orValue([])`)
      .join(' + ');
  const user = 'c.?securityContext.?runAsUser.orValue(dyn(object).spec.?securityContext.?runAsUser.orValue(-1))';
  return Object.entries({
    range: `namespaceObject.metadata.annotations["${userRangeAnnotation}"]`,
    ends: 'variables.range.findAll("[0-9]+").map(digits, int(digits))',
    last: 'variables.range.contains("/") ? variables.ends[0] + variables.ends[1] - 1 : variables.ends[1]',
    // Unchanged containers are not checked again, so running pods can still be updated after the configured image
    // changes.
    before: `oldObject == null ? [] : ${containersOf('oldObject')}`,
    others: `(${containersOf('object')}).filter(c, !(c in variables.before) && !(${isProxyInit(image)}))`,
    withCapabilities:
      'variables.others.filter(c, c.?securityContext.?capabilities.?add.orValue([]).exists(a, a != "NET_BIND_SERVICE"))',
    outOfRange: `variables.others.filter(c, [${user}].exists(id, id < variables.ends[0] || id > variables.last))`,
  }).map(([name, expression]) => ({ name, expression }));
}

/**
 * Returns a CEL condition that is true if container `c` is the real `proxy-init`, with no field that could make it run
 * another program. AWS and Azure variables and token mounts are allowed, because those clouds add them to every
 * container.
 */
function isProxyInit(image: string): string {
  const fields = `name image imagePullPolicy args env resources securityContext volumeMounts terminationMessagePath terminationMessagePolicy`;
  const anyTag = `^${repositoryOf(image).replaceAll(/[.[\]]/g, '\\$&')}([:@][^/]+)?$`;
  return [
    `c.name == "proxy-init" && c.image.matches(${celString(anyTag)})`,
    `c.all(field, field in ${JSON.stringify(fields.split(' '))})`,
    'c.?args.orValue([]) == ["proxy-init"]',
    'c.?env.orValue([]).all(e, e.name.matches("^(PROXY|INBOUND|OUTBOUND|ADMIN|HEALTH|AWS|AZURE)_[A-Z_]+$"))',
    'c.?volumeMounts.orValue([]).all(m, m.mountPath.matches("^(/run|/var/run/secrets(/[a-z][-a-z0-9.]*)+)$"))',
  ].join(' && ');
}

const repositoryOf = (image: string): string => image.replace(/(:[^/:@]*)?(@.*)?$/, '');

function validations(name: string, image: string) {
  const rule = `the SCC ${name} allows that only to the injected proxy-init, of the image ${repositoryOf(image)}`;
  const otherScc = 'or name another SCC in the annotation openshift.io/required-scc';
  return [
    ['withCapabilities', 'adds capabilities', 'remove them'],
    ['outOfRange', 'has no runAsUser in the range of its namespace', 'set one of that range'],
  ].map(([variable, what, remedy]) => {
    const sentence = ` ${what}, and ${rule}; ${remedy}, ${otherScc}`;
    return {
      expression: `variables.${variable}.size() == 0`,
      messageExpression: `"container " + string(variables.${variable}[0].name) + ${celString(sentence)}`,
      message: `a container${sentence}`,
      reason: 'Forbidden',
    };
  });
}
