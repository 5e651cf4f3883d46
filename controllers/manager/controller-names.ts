import { UserError } from '../../base/user-error.ts';

/** Aliases that `--controllers` also accepts. kubeadm uses them, as in `*,bootstrapsigner,tokencleaner`. */
const shortNames: Readonly<Record<string, string>> = {
  attachdetach: 'persistentvolume-attach-detach-controller',
  bootstrapsigner: 'bootstrap-signer-controller',
  'cloud-node': 'cloud-node-controller',
  'cloud-node-lifecycle': 'cloud-node-lifecycle-controller',
  'clusterrole-aggregation': 'clusterrole-aggregation-controller',
  cronjob: 'cronjob-controller',
  csrapproving: 'certificatesigningrequest-approving-controller',
  csrcleaner: 'certificatesigningrequest-cleaner-controller',
  csrsigning: 'certificatesigningrequest-signing-controller',
  daemonset: 'daemonset-controller',
  deployment: 'deployment-controller',
  disruption: 'disruption-controller',
  endpoint: 'endpoints-controller',
  endpointslice: 'endpointslice-controller',
  endpointslicemirroring: 'endpointslice-mirroring-controller',
  'ephemeral-volume': 'ephemeral-volume-controller',
  garbagecollector: 'garbage-collector-controller',
  horizontalpodautoscaling: 'horizontal-pod-autoscaler-controller',
  job: 'job-controller',
  'legacy-service-account-token-cleaner': 'legacy-serviceaccount-token-cleaner-controller',
  namespace: 'namespace-controller',
  nodeipam: 'node-ipam-controller',
  nodelifecycle: 'node-lifecycle-controller',
  'persistentvolume-binder': 'persistentvolume-binder-controller',
  'persistentvolume-expander': 'persistentvolume-expander-controller',
  podgc: 'pod-garbage-collector-controller',
  'pv-protection': 'persistentvolume-protection-controller',
  'pvc-protection': 'persistentvolumeclaim-protection-controller',
  replicaset: 'replicaset-controller',
  replicationcontroller: 'replicationcontroller-controller',
  'resource-claim-controller': 'resourceclaim-controller',
  resourcequota: 'resourcequota-controller',
  'root-ca-cert-publisher': 'root-ca-certificate-publisher-controller',
  route: 'node-route-controller',
  service: 'service-lb-controller',
  serviceaccount: 'serviceaccount-controller',
  'serviceaccount-token': 'serviceaccount-token-controller',
  statefulset: 'statefulset-controller',
  'storage-version-gc': 'storageversion-garbage-collector-controller',
  svm: 'storage-version-migrator-controller',
  tokencleaner: 'token-cleaner-controller',
  ttl: 'ttl-controller',
  'ttl-after-finished': 'ttl-after-finished-controller',
};

/** Controllers that run only if `--controllers` lists them. As in Kubernetes, `*` does not include them. */
const onlyByName: ReadonlySet<string> = new Set(['selinux-warning-controller']);

/** As in kube-controller-manager, a list may name these although they run only with a cloud provider. */
const ofCloud = ['cloud-node', 'cloud-node-lifecycle', 'node-route', 'service-lb'].map((name) => `${name}-controller`);

/**
 * Returns the controllers that a `--controllers` list chooses: `*` means all, `-name` excludes one.
 * Throws for an unknown name.
 */
export function chosenControllers(list: readonly string[], known: readonly string[]): string[] {
  const entries = list.map((entry) => {
    const isOut = entry.startsWith('-');
    const name = isOut ? entry.slice(1) : entry;
    return { isOut, name: Object.hasOwn(shortNames, name) ? (shortNames[name] as string) : name };
  });
  const valid = [...new Set([...known, ...ofCloud])];
  for (const { name } of entries) {
    if (name === '*' || valid.includes(name)) continue;
    throw new UserError(`"${name}" is not in the list of known controllers: ${valid.join(', ')}`);
  }
  const has = (name: string, out: boolean): boolean =>
    entries.some((entry) => entry.name === name && entry.isOut === out);
  return known.filter((name) => !has(name, true) && (has(name, false) || (has('*', false) && !onlyByName.has(name))));
}
