/** Installs the real kube-proxy or CoreDNS with kubeadm, in place of Kuorum's own Service proxy or nameserver. */
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { loadState } from '../../../cluster/state/layout/state.ts';
import { placeProgram, placeWithLibraries, shellLayer } from '../image-files.ts';
import { buildImages, type Image } from '../image-layout.ts';
import { execute, type LocalCluster } from '../../../testing/local-cluster.ts';
import { findPeer } from '../../../testing/peers.ts';

const run = promisify(execFile);

export type Addon = 'kube-proxy' | 'coredns';

/** The programs that must be installed to build and deploy the addons. */
export const addonPrograms = ['kubeadm', 'kube-proxy', 'coredns', 'nft', 'setcap'] as const;

const release = 'v1.37.2';

const layers = {
  shell: shellLayer,
  kubeProxy: (root: string) => placeProgram('kube-proxy', join(root, 'usr', 'local', 'bin', 'kube-proxy')),
  nft: (root: string) => placeWithLibraries(root, 'nft', join('usr', 'sbin', 'nft')),
  async coredns(root: string): Promise<void> {
    await placeProgram('coredns', join(root, 'coredns'));
    // as in the upstream image, this capability lets CoreDNS listen on port 53 without root
    await run('setcap', ['cap_net_bind_service=+ep', join(root, 'coredns')]);
  },
};

const images: readonly Image<typeof layers>[] = [
  { names: [`registry.k8s.io/kube-proxy:${release}`], layers: ['shell', 'nft', 'kubeProxy'], config: {} },
  {
    names: ['registry.k8s.io/coredns/coredns:v1.14.6'],
    layers: ['coredns'],
    config: { Entrypoint: ['/coredns'], WorkingDir: '/', User: '65532:65532' },
  },
];

/** Builds the images of both addons from the installed programs. Resolves with the path of an OCI image layout. */
export const buildAddonImages = (folder: string): Promise<string> => buildImages(folder, layers, images);

/** Returns a kubeadm configuration for the cluster. It tells the addons to reach the API server at `apiAddress`. */
function kubeadmConfig({ apiAddresses: [apiAddress], config }: ReturnType<typeof loadState>): string {
  const { podCidr, serviceCidr } = config.network;
  const all = [
    {
      apiVersion: 'kubeadm.k8s.io/v1beta4',
      kind: 'InitConfiguration',
      localAPIEndpoint: { advertiseAddress: apiAddress, bindPort: config.port },
    },
    {
      apiVersion: 'kubeadm.k8s.io/v1beta4',
      kind: 'ClusterConfiguration',
      kubernetesVersion: release,
      networking: { podSubnet: podCidr, serviceSubnet: serviceCidr },
    },
    { apiVersion: 'kubeproxy.config.k8s.io/v1alpha1', kind: 'KubeProxyConfiguration', mode: 'nftables' },
  ];
  return all.map((each) => JSON.stringify(each)).join('\n---\n');
}

const workloadOf = { 'kube-proxy': 'daemonset/kube-proxy', coredns: 'deployment/coredns' } as const;

/** Runs `kubeadm init phase addon`, and waits until the addon's pods are ready. Load the addon's image first. */
export async function installAddon(cluster: LocalCluster, addon: Addon): Promise<void> {
  const file = join(cluster.dataDir, 'kubeadm.yaml');
  await writeFile(file, kubeadmConfig(loadState(cluster.dataDir)));
  const args = ['init', 'phase', 'addon', addon, '--kubeconfig', cluster.kubeconfig, '--config', file];
  const { code, stdout, stderr } = await execute(findPeer('kubeadm') ?? 'kubeadm', args);
  if (code !== 0) throw new Error(`kubeadm ${args.join(' ')}: ${stderr}${stdout}`);
  await cluster.kubectl(['-n', 'kube-system', 'rollout', 'status', workloadOf[addon], '--timeout=120s']);
}
