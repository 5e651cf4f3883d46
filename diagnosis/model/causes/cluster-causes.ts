/** Finds problems in the objects that configure a cluster: nodes, admission, extension API servers and RBAC. */
import { lookupTable } from '../../../base/lookup-table.ts';
import type {
  ValidatingAdmissionPolicyBinding,
  ValidatingWebhookConfiguration,
} from '../../../api/types/admissionregistration-v1.ts';
import type { APIService } from '../../../api/types/apiregistration-v1.ts';
import type { Node } from '../../../api/types/core-v1.ts';
import type { RoleBinding } from '../../../api/types/rbac-v1.ts';
import { conditionOf, type AnyObject } from '../object.ts';
import { bad, causeByRules, note, downgradeToNote, type Cause, type Rule } from './cause.ts';
import { firstCause, missingCause, msSince, nameOf, namespaceOf, type ClusterView } from './cluster-view.ts';
import { backendCause } from './service-causes.ts';

const nodeFaults = lookupTable<readonly [what: string, advice: string]>({
  MemoryPressure: ['is low on memory', 'It may evict pods. Set memory limits, or add a node.'],
  DiskPressure: ['is low on disk space', 'It may evict pods. Remove unused images and files.'],
  PIDPressure: ['is low on process ids', 'It may evict pods. Find the pod that starts too many processes.'],
  NetworkUnavailable: ['has no network for pods', 'Check the network plugin.'],
});

export const uninitializedTaint = 'node.cloudprovider.kubernetes.io/uninitialized';
const initializationMsMax = 30_000;

export const providerAdvice =
  "Check that the provider runs, implements `instances`, and knows this node. Its errors are in the controllers' log.";

function cloudCause({ metadata, spec }: Node, cluster: ClusterView): Cause | undefined {
  const index = spec?.taints?.findIndex(({ key }) => key === uninitializedTaint) ?? -1;
  if (index < 0 || msSince(metadata?.creationTimestamp, cluster) < initializationMsMax) return undefined;
  return bad('is not initialized', 'It gets no pods until the cloud provider removes its taint.', providerAdvice, {
    field: `spec.taints.${index}`,
  });
}

export function nodeCause(node: AnyObject, cluster: ClusterView): Cause | undefined {
  const ready = conditionOf(node, 'Ready');
  if (ready?.status === 'Unknown') {
    const machine = node.metadata?.labels?.['kuorum.dev/machine'];
    return bad(
      'does not answer',
      'The cluster has not heard from this node for a while. After five minutes, its pods are replaced on other nodes.',
      machine === undefined
        ? `Check that the machine is up and reachable. In Kuorum, run \`kuorum start ${nameOf(node)}\`, or \`kuorum resume ${nameOf(node)}\` if it is paused.`
        : `Check that the machine ${machine} is up and reachable. Run \`kuorum status\` there.`,
    );
  }
  if (ready?.status !== 'True')
    return bad(
      'is not ready',
      ready?.message ?? 'It has not reported its state yet.',
      'Check the kubelet on this node.',
    );
  const fault = firstCause(node.status?.conditions, ({ type, status, message = '' }) => {
    const words = status === 'True' ? nodeFaults[type] : undefined;
    return words && bad(words[0], message, words[1]);
  });
  if (fault !== undefined || node.spec?.['unschedulable'] !== true) return fault ?? cloudCause(node as Node, cluster);
  return note('is cordoned', 'It gets no new pods.', `Run \`kubectl uncordon ${nameOf(node)}\`.`, {
    field: 'spec.unschedulable',
  });
}

export const webhookCause = ({ webhooks }: ValidatingWebhookConfiguration, cluster: ClusterView): Cause | undefined =>
  firstCause(webhooks, ({ clientConfig: { service }, failurePolicy }, i) => {
    const isIgnored = failurePolicy === 'Ignore';
    const cause =
      service &&
      backendCause(
        isIgnored ? 'is skipped' : 'fails the requests that it should check',
        { ...service, port: service.port, field: `webhooks.${i}.clientConfig.service`, isAlwaysCalled: !isIgnored },
        cluster,
      );
    if (cause === undefined) return undefined;
    return {
      ...cause,
      level: isIgnored ? 'wait' : 'bad',
      advice: `${cause.advice} If the webhook was uninstalled, delete this configuration.`,
    };
  });

const plainServerRule: Rule = [
  /wrong version number|packet length too long|HTTP response to HTTPS|not look like a TLS handshake/i,
  'its server answers without TLS',
  'Serve HTTPS on that port, or correct the port: the API server calls extension servers only over TLS.',
  'spec.service.port',
];

export function apiServiceCause(object: APIService, cluster: ClusterView): Cause | undefined {
  const { namespace = '', name = '', port } = object.spec?.service ?? {};
  const available = conditionOf(object as AnyObject, 'Available');
  if (available?.status !== 'False') return undefined;
  const cause = backendCause(
    'is not available',
    { namespace, name, port, field: 'spec.service', isAlwaysCalled: true },
    cluster,
  );
  if (cause === undefined) return causeByRules([plainServerRule], 'is not available: ', available.message ?? '');
  return { ...cause, advice: `${cause.advice} If its server was uninstalled, delete the APIService.` };
}

export function policyBindingCause(
  { spec }: ValidatingAdmissionPolicyBinding,
  cluster: ClusterView,
): Cause | undefined {
  const cause = missingCause(
    'has no effect',
    { kind: 'ValidatingAdmissionPolicy', namespace: '', name: spec?.policyName ?? '', field: 'spec.policyName' },
    cluster,
  );
  return cause && downgradeToNote(cause);
}

/** For RoleBindings and ClusterRoleBindings. */
export function roleBindingCause(binding: RoleBinding, cluster: ClusterView): Cause | undefined {
  // skip the built-in bindings of Kubernetes and its distributions: their service accounts are created on demand
  if (/^(system|kubeadm|eks):/.test(nameOf(binding))) return undefined;
  const own = namespaceOf(binding);
  const { kind, name } = binding.roleRef;
  const role =
    kind === 'Role' ? ({ kind, namespace: own } as const) : ({ kind: 'ClusterRole', namespace: '' } as const);
  const cause =
    missingCause('grants nothing', { ...role, name, field: 'roleRef' }, cluster) ??
    firstCause(binding.subjects, ({ kind: subject, namespace = own, name: account }, i) =>
      subject === 'ServiceAccount' && namespace !== 'kube-system'
        ? missingCause(
            'names a missing subject',
            { kind: subject, namespace, name: account, field: `subjects.${i}` },
            cluster,
          )
        : undefined,
    );
  return cause && downgradeToNote(cause);
}
