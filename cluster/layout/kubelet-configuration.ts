import { existsSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { parseYaml } from '../../api/codec/yaml.ts';
import { makeFolderSync } from '../../base/make-folder.ts';
import { yamlText } from '../../base/yaml-text.ts';
import { localSettings } from '../../node/kubelet/configuration/fields.ts';
import type { KubeletSettings } from '../../node/kubelet/configuration/fields.ts';
import { readConfiguration } from '../../node/kubelet/configuration/read-configuration.ts';
import { thresholdsOf } from '../../node/kubelet/eviction/thresholds.ts';
import { shutdownMs } from '../../node/kubelet/shutdown/plan-shutdown.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { writeWholeSync } from '../../base/write-whole.ts';
import type { Layout, NodePlace } from './layout.ts';

/** The cluster sets these fields itself, so a file must not contain them. */
const ofCluster = [
  'address',
  'port',
  'tlsCertFile',
  'tlsPrivateKeyFile',
  'authentication.x509.clientCAFile',
  'rotateCertificates',
  'serverTLSBootstrap',
  'containerRuntimeEndpoint',
  'podCIDR',
];
/** With containerd and other runtimes behind a socket, the cluster provides no nameserver, so a file may name one. */
const ofClusterDns = ['clusterDomain', 'clusterDNS'];

/** Reads the file of `nodes.kubeletConfig`. `runtime` is the value of `nodes.runtime`. */
export function readKubeletConfiguration(path: string, runtime: string): KubeletSettings {
  const settings = settingsIn(path, runtime.startsWith('unix:') ? ofCluster : [...ofCluster, ...ofClusterDns]);
  const { staticPodPath } = settings;
  // a node gets this folder at its start
  if (staticPodPath !== '' && !existsSync(staticPodPath)) {
    throw new UserError(`nodes.kubeletConfig: ${path}: staticPodPath names ${staticPodPath}, which does not exist`);
  }
  return settings;
}

function settingsIn(path: string, fieldsOfCluster: readonly string[]): KubeletSettings {
  try {
    const { settings, given } = readConfiguration(yamlText(readFileSync(path)));
    const refused = fieldsOfCluster.filter((name) => given.has(name));
    if (refused.length > 0) throw new Error(`the cluster itself sets ${refused.join(', ')}; leave that out`);
    const chosen = Object.entries(settings).filter(([name]) => given.has(name));
    const all = { ...localSettings, ...(Object.fromEntries(chosen) as Partial<KubeletSettings>) };
    thresholdsOf(all);
    return { ...all, staticPodPath: all.staticPodPath && resolve(dirname(path), all.staticPodPath) };
  } catch (error) {
    throw new UserError(`nodes.kubeletConfig: ${path}: ${messageOf(error)}`, 1, { cause: error });
  }
}

const copyIn = ({ dir }: NodePlace): string => join(dir, 'kubelet-config.yaml');

/** Copies the file for a node, which may not see the original, and keeps the settings of its start. */
export function keepKubeletConfiguration({ config }: Layout, node: NodePlace): void {
  const { kubeletConfig, runtime } = config.nodes;
  if (kubeletConfig === '') {
    rmSync(copyIn(node), { force: true });
    return;
  }
  const { staticPodPath } = readKubeletConfiguration(kubeletConfig, runtime);
  const { value } = parseYaml(yamlText(readFileSync(kubeletConfig)));
  makeFolderSync(node.dir);
  // JSON is YAML, too. A relative path begins at the original file
  writeWholeSync(
    copyIn(node),
    JSON.stringify({ ...(value as object), ...(staticPodPath !== '' && { staticPodPath }) }),
  );
}

/** Returns the settings of the node's start. */
export const kubeletConfigurationOf = (node: NodePlace): KubeletSettings =>
  existsSync(copyIn(node)) ? settingsIn(copyIn(node), ofCluster) : localSettings;

/** Returns the most time that the node takes to end its pods. */
export const endOfPodsMs = (node: NodePlace): number => shutdownMs(kubeletConfigurationOf(node));
