import { existsSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { withErrorPrefix } from '../../../base/with-error-prefix.ts';
import { readYamlFile } from '../../../api/codec/yaml.ts';
import { yamlText } from '../../../base/text/yaml-text.ts';
import { localSettings, type KubeletSettings } from '../../../node/kubelet/configuration/fields.ts';
import { readConfiguration } from '../../../node/kubelet/configuration/read-configuration.ts';
import { thresholdsOf } from '../../../node/kubelet/eviction/thresholds.ts';
import { shutdownMs } from '../../../node/kubelet/shutdown/plan-shutdown.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import type { ClusterConfig } from '../config/config-schema.ts';
import { fieldsOfFlags } from './kubelet-flags.ts';
import type { Layout, NodePlace } from './layout.ts';

/** The cluster sets these fields itself, so the user's KubeletConfiguration must not contain them. */
const clusterOwnedFields = [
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
/** The user may set these only with an external runtime such as containerd, where the cluster provides no DNS. */
const clusterDnsFields = ['clusterDomain', 'clusterDNS'];

type Document = Readonly<Record<string, unknown>>;
interface CheckedConfiguration {
  readonly document: Document;
  /** the fields that a kubelet accepts, but does not use */
  readonly ignored: readonly string[];
}
const head = { apiVersion: 'kubelet.config.k8s.io/v1beta1', kind: 'KubeletConfiguration' };

function settingsIn(text: string, fieldsOfCluster: readonly string[]) {
  const { settings, given, ignored } = readConfiguration(text);
  const refused = fieldsOfCluster.filter((name) => given.has(name));
  if (refused.length > 0) throw new Error(`the cluster itself sets ${refused.join(', ')}; remove that from the file`);
  const chosen = Object.entries(settings).filter(([name]) => given.has(name));
  const all = { ...localSettings, ...(Object.fromEntries(chosen) as Partial<KubeletSettings>) };
  return { settings: all, ignored };
}

/** Returns the checked KubeletConfiguration, with `staticPodPath` resolved relative to `folder`. */
function checked(text: string, folder: string, runtime: string): CheckedConfiguration {
  const { settings, ignored } = settingsIn(
    text,
    runtime.startsWith('unix:') ? clusterOwnedFields : [...clusterOwnedFields, ...clusterDnsFields],
  );
  thresholdsOf(settings);
  const document = readYamlFile(text) as Document;
  if (settings.staticPodPath === '') return { document, ignored };
  const staticPodPath = resolve(folder, settings.staticPodPath);
  // the folder must already exist, because a node mounts it when the node starts
  if (!existsSync(staticPodPath)) throw new Error(`staticPodPath names ${staticPodPath}, which does not exist`);
  return { document: { ...document, staticPodPath }, ignored };
}

/**
 * Returns the KubeletConfiguration of `nodes.kubeletConfig` with `flags.kubelet` applied on top.
 * Undefined if the cluster has neither.
 */
export function readKubeletConfiguration({ nodes, flags }: ClusterConfig): CheckedConfiguration | undefined {
  const { kubeletConfig: path, runtime } = nodes;
  const read = (): CheckedConfiguration => checked(yamlText(readFileSync(path)), dirname(path), runtime);
  let file = path === '' ? undefined : withErrorPrefix(`nodes.kubeletConfig: ${path}`, read);
  // in the user's file, 0 means the default
  if (file?.document['maxPods'] === 0) file = { ...file, document: { ...file.document, maxPods: undefined } };
  if (Object.keys(flags.kubelet).length === 0) return file;
  // JSON is YAML, too
  return withErrorPrefix('flags.kubelet', () =>
    checked(JSON.stringify({ ...head, ...file?.document, ...fieldsOfFlags(flags.kubelet) }), '.', runtime),
  );
}

const copyIn = ({ dir }: NodePlace): string => join(dir, 'kubelet-config.yaml');

/**
 * Writes the KubeletConfiguration into the node's folder, because the node may not be able to see the user's file.
 * The copy also preserves the settings that the node started with.
 */
export function keepKubeletConfiguration({ config }: Layout, node: NodePlace): void {
  const document = readKubeletConfiguration(config)?.document;
  if (document === undefined) rmSync(copyIn(node), { force: true });
  else writeWholeSync(copyIn(node), JSON.stringify(document));
}

/** True if the node started with another KubeletConfiguration than it would get now. */
export const hasOldConfiguration = (config: ClusterConfig, node: NodePlace): boolean =>
  existsSync(copyIn(node)) &&
  readFileSync(copyIn(node), 'utf8') !== JSON.stringify(readKubeletConfiguration(config)?.document);

/** Returns the settings that the node started with. */
export function kubeletConfigurationOf(node: NodePlace): KubeletSettings {
  if (!existsSync(copyIn(node))) return localSettings;
  return withErrorPrefix(copyIn(node), () => {
    const text = readFileSync(copyIn(node), 'utf8');
    const { settings } = settingsIn(text, clusterOwnedFields);
    // in the copy, 0 comes from --max-pods=0, which means no pods
    return (readYamlFile(text) as Document)['maxPods'] === 0 ? { ...settings, maxPods: 0 } : settings;
  });
}

/** Returns the maximum time that the node takes to shut down its pods. */
export const podShutdownMs = (node: NodePlace): number => shutdownMs(kubeletConfigurationOf(node));
