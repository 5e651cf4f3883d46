/** All admission plugins in order, and whether each is on by default. */
import { systemClock } from '../../base/clock.ts';
import type { Egress } from '../egress/egress.ts';
import type { Authorizer } from '../authorization/authorizer.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import type { AdmissionPlugin } from '../objects/admission-plugin.ts';
import { alwaysAdmit, alwaysDeny } from './plugins/always.ts';
import { alwaysPullImages } from './plugins/always-pull-images.ts';
import { certificateApproval } from './plugins/certificate-approval.ts';
import { certificateSigning } from './plugins/certificate-signing.ts';
import { certificateSubjectRestriction } from './plugins/certificate-subject-restriction.ts';
import { clusterTrustBundleAttest } from './plugins/cluster-trust-bundle-attest.ts';
import { defaultIngressClass } from './plugins/default-ingress-class.ts';
import { defaultStorageClass } from './plugins/default-storage-class.ts';
import { defaultTolerationSeconds, type TolerationSeconds } from './plugins/default-toleration-seconds.ts';
import { denyServiceExternalIps } from './plugins/deny-service-external-ips.ts';
import { extendedResourceToleration } from './plugins/extended-resource-toleration.ts';
import { podGroupProtection, storageObjectInUseProtection } from './plugins/in-use-protection.ts';
import { limitPodHardAntiAffinityTopology } from './plugins/limit-pod-hard-anti-affinity-topology.ts';
import { limitRanger } from './plugins/limit-ranger.ts';
import type { AdmissionManifests, ManifestPlugin } from './manifests/read-admission-manifests.ts';
import { hookSource, type HookSource } from './manifests/with-manifests.ts';
import { mutatingAdmissionPolicy } from './policy/mutating-admission-policy.ts';
import { validatingAdmissionPolicy } from './policy/validating-admission-policy.ts';
import { namespaceAutoProvision, namespaceExists } from './plugins/namespace-exists.ts';
import { namespaceLifecycle } from './plugins/namespace-lifecycle.ts';
import { nodeRestriction } from './plugins/node-restriction.ts';
import { ownerReferencesPermissionEnforcement } from './plugins/owner-references-permission-enforcement.ts';
import { persistentVolumeClaimResize } from './plugins/persistent-volume-claim-resize.ts';
import { podNodeSelector } from './plugins/pod-node-selector.ts';
import { podResizeValidator } from './plugins/pod-resize-validator.ts';
import { podSecurity, type PodSecurityConfiguration } from './plugins/pod-security.ts';
import { podTopologyLabels } from './plugins/pod-topology-labels.ts';
import { priority } from './plugins/priority.ts';
import { resourceQuota, type ChangeStatus } from './plugins/resource-quota.ts';
import { runtimeClass } from './plugins/runtime-class.ts';
import { serviceAccountAdmission } from './plugins/service-account.ts';
import { taintNodesByCondition } from './plugins/taint-nodes-by-condition.ts';
import { mutatingAdmissionWebhook } from './webhook/mutating-webhook.ts';
import { validatingAdmissionWebhook } from './webhook/validating-webhook.ts';
import { WebhookClient } from '../egress/webhook-client.ts';
import type { WebhookServices } from './webhook/webhook-invocation.ts';
import type { WebhookMetrics } from './webhook/webhook-metrics.ts';

export interface AdmissionServices {
  readonly store: ObjectStore;
  readonly egress: Egress;
  readonly authorizer: Authorizer;
  readonly changeStatus: ChangeStatus;
  readonly nowMs: () => number;
  /** counts webhook calls */
  readonly webhookMetrics?: WebhookMetrics;
  readonly podSecurity?: PodSecurityConfiguration;
  readonly tolerationSeconds?: TolerationSeconds;
  /** for each plugin, a function that returns the policies or webhooks that its manifest files currently define */
  readonly manifests?: Readonly<Partial<Record<ManifestPlugin, () => AdmissionManifests>>>;
}

export interface PluginEntry {
  readonly name: string;
  readonly isDefault: boolean;
  readonly make: (services: AdmissionServices) => AdmissionPlugin;
}

const callers = ({ store, egress, webhookMetrics: metrics }: AdmissionServices): WebhookServices => ({
  store,
  egress,
  client: new WebhookClient(egress),
  clock: systemClock,
  metrics,
});

const hooksOf = ({ store, manifests }: AdmissionServices, plugin: ManifestPlugin): HookSource =>
  hookSource(store, plugin, manifests?.[plugin]);

const on = (name: string, make: PluginEntry['make']): PluginEntry => ({ name, isDefault: true, make });
const off = (name: string, make: PluginEntry['make']): PluginEntry => ({ name, isDefault: false, make });

/** The plugins in kube-apiserver's order. To add a plugin, write it in its own file and add a line to this list. */
export const pluginEntries: readonly PluginEntry[] = [
  off('AlwaysAdmit', () => alwaysAdmit),
  off('NamespaceAutoProvision', ({ store }) => namespaceAutoProvision(store)),
  on('NamespaceLifecycle', ({ store }) => namespaceLifecycle(store)),
  off('NamespaceExists', ({ store }) => namespaceExists(store)),
  off('LimitPodHardAntiAffinityTopology', () => limitPodHardAntiAffinityTopology),
  on('LimitRanger', ({ store }) => limitRanger(store)),
  on('ServiceAccount', ({ store }) => serviceAccountAdmission(store)),
  // off by default in kube-apiserver, but recommended, because the Node authorizer is incomplete without it
  on('NodeRestriction', ({ store, authorizer }) => nodeRestriction(store, authorizer)),
  on('TaintNodesByCondition', () => taintNodesByCondition),
  off('AlwaysPullImages', () => alwaysPullImages),
  on('PodSecurity', (services) => podSecurity(services.store, services.podSecurity)),
  off('PodNodeSelector', ({ store }) => podNodeSelector(store)),
  on('Priority', ({ store }) => priority(store)),
  on('DefaultTolerationSeconds', ({ tolerationSeconds }) => defaultTolerationSeconds(tolerationSeconds)),
  off('ExtendedResourceToleration', () => extendedResourceToleration),
  on('DefaultStorageClass', ({ store }) => defaultStorageClass(store)),
  on('StorageObjectInUseProtection', () => storageObjectInUseProtection),
  on('PodGroupProtection', () => podGroupProtection),
  off('OwnerReferencesPermissionEnforcement', ({ store, authorizer }) =>
    ownerReferencesPermissionEnforcement(store, authorizer),
  ),
  on('PersistentVolumeClaimResize', ({ store }) => persistentVolumeClaimResize(store)),
  on('RuntimeClass', ({ store }) => runtimeClass(store)),
  on('CertificateApproval', ({ authorizer }) => certificateApproval(authorizer)),
  on('CertificateSigning', ({ authorizer }) => certificateSigning(authorizer)),
  on('ClusterTrustBundleAttest', ({ authorizer }) => clusterTrustBundleAttest(authorizer)),
  on('CertificateSubjectRestriction', () => certificateSubjectRestriction),
  on('DefaultIngressClass', ({ store }) => defaultIngressClass(store)),
  off('DenyServiceExternalIPs', () => denyServiceExternalIps),
  on('PodTopologyLabels', ({ store }) => podTopologyLabels(store)),
  on('PodResizeValidator', ({ store }) => podResizeValidator(store)),
  on('MutatingAdmissionPolicy', (services) =>
    mutatingAdmissionPolicy(hooksOf(services, 'MutatingAdmissionPolicy'), services.authorizer),
  ),
  on('MutatingAdmissionWebhook', (services) =>
    mutatingAdmissionWebhook(callers(services), hooksOf(services, 'MutatingAdmissionWebhook'), services.authorizer),
  ),
  on('ValidatingAdmissionPolicy', (services) =>
    validatingAdmissionPolicy(hooksOf(services, 'ValidatingAdmissionPolicy'), services.authorizer),
  ),
  on('ValidatingAdmissionWebhook', (services) =>
    validatingAdmissionWebhook(callers(services), hooksOf(services, 'ValidatingAdmissionWebhook'), services.authorizer),
  ),
  // must run after the other checks, so that writes which they refuse are not charged to quotas
  on('ResourceQuota', ({ store, changeStatus, nowMs }) => resourceQuota(store, changeStatus, nowMs)),
  off('AlwaysDeny', () => alwaysDeny),
];

/** Plugins of Kubernetes that we lack. Users may disable them, but not enable them. */
const missingPlugins = [
  'EventRateLimit',
  'ImagePolicyWebhook',
  'NodeDeclaredFeatureValidator',
  'PodTolerationRestriction',
];

export interface PluginChoice {
  readonly enable?: readonly string[];
  readonly disable?: readonly string[];
}

/** Returns the enabled plugins. Throws if a plugin name is unknown, or is both enabled and disabled. */
export function chosenPlugins({ enable = [], disable = [] }: PluginChoice = {}): readonly PluginEntry[] {
  const known = new Set(pluginEntries.map(({ name }) => name));
  for (const [flag, names] of [
    ['enable-admission-plugins', enable],
    ['disable-admission-plugins', disable.filter((name) => !missingPlugins.includes(name))],
  ] as const) {
    const unknown = names.find((name) => !known.has(name));
    if (unknown !== undefined) throw new Error(`${flag} plugin "${unknown}" is unknown`);
  }
  const both = enable.filter((name) => disable.includes(name));
  if (both.length > 0) {
    throw new Error(`[${both.join(' ')}] in enable-admission-plugins and disable-admission-plugins overlapped`);
  }
  return pluginEntries.filter(({ name, isDefault }) => enable.includes(name) || (isDefault && !disable.includes(name)));
}
