/** Sets of Kubernetes' end-to-end tests beyond conformance, and the tests among them that cannot run here. */

const isUsual = (name: string): boolean => !/\[(Feature:[^\]]*|Disruptive|Flaky)\]/.test(name);
const isLong = (name: string): boolean => /\[(Slow|Serial)\]/.test(name);

/** Tests of these drivers skip themselves unless the cluster runs in the driver's cloud. */
const ofCloudDriver = /\[Driver: (aws|azure-|cinder|gce|pd\.csi|vsphere|windows-)/;

/** A test belongs to the first set that matches it. Ginkgo labels such as `[Slow]` are part of a test's name. */
const sets: Readonly<Record<string, (name: string) => boolean>> = {
  /** the tests that the CI of kind (Kubernetes in Docker) runs */
  kind: (name) => isUsual(name) && !isLong(name),
  node: (name) => name.includes('[NodeConformance]') && !name.includes('[Disruptive]'),
  'network-policy': (name) => name.includes('[Feature:NetworkPolicy]'),
  hpa: (name) => name.includes('[Feature:HPA]'),
  slow: (name) => isUsual(name) && /^\[sig-(apps|node|scheduling)\]/.test(name),
};

export const setNames = Object.keys(sets);

/** Returns the set of a test; undefined for conformance tests, and for tests in no set. */
export const setOf = (name: string): string | undefined =>
  name.includes('[Conformance]') || ofCloudDriver.test(name) ? undefined : setNames.find((set) => sets[set]?.(name));

const image = (what: string): string => `needs an image that is not built here: ${what}`;

const chosen = (what: string): string => `a chosen difference: ${what}`;

const negativeScore = 'needs CAP_SYS_RESOURCE for a negative oom_score_adj';

const unsupported: readonly (readonly [tests: RegExp, why: string])[] = [
  [/\[Driver: csi-hostpath\]|CSI Mock|MutableCSINode|Volume metrics/, image('hostpathplugin and the sidecars of CSI')],
  [/\[Driver: nfs3?\]|\bNFS/, image('an NFS server')],
  [/working CockroachDB cluster/, image('CockroachDB')],
  [/invalid conntrack state bug/, image('regression-issue-74839')],
  [/DNS should support configurable pod resolv.conf/, image('agnhost with CoreDNS')],
  [/TCP CLOSE_WAIT timeout/, image('distroless-iptables')],
  [/with a new image should .*(pull image \[|private registry)/, 'needs a registry that serves the original images'],
  [/\[Feature:SCTPConnectivity\]/, 'needs SCTP in the kernel'],
  [
    /PLR guaranteed qos.*\] (cpu & mem restart.* resizing (cpu|mem)|cpu restart resizing cpu|mem restart resizing (cpu & )?mem)/,
    negativeScore,
  ],
  [
    /PLR guaranteed qos.*\] (cpu & mem restart.* resizing only pod-level|(cpu|mem) restart resizing only pod-level \2)/,
    negativeScore,
  ],
  [/should enable privileged commands/, 'needs dummy network devices in the kernel'],
  [/local block volume should support online expansion/, 'needs CAP_SYS_RESOURCE to expand a mounted ext4'],
  [/should propagate mounts within defined scopes/, chosen('no process has the name `kubelet`')],
  [/should check kube-proxy urls/, chosen('the proxy in the nodes of `kuorum up` has no ports for health and metrics')],
  [
    /RuntimeClass with scheduling with taints|pod overhead is accounted for/,
    chosen('the runtime has no handler named `test-handler`'),
  ],
  [/should proxy logs on node/, chosen('kubelets do not serve /logs')],
  [/NativeHistograms/, chosen('metrics have no native histograms')],
];

/**
 * Returns why a test cannot pass here: a missing image or kernel feature, or a deliberate difference from Kubernetes.
 */
export const whyUnsupported = (name: string): string | undefined =>
  unsupported.find(([tests]) => tests.test(name))?.[1];
