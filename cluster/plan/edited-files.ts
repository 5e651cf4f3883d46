import { isDeepStrictEqual } from 'node:util';
import { fileHashesOf, oldSettingsOf, stateOf } from '../processes/processes.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import { startFileHashes } from '../state/config/start-files.ts';
import { hasOldConfiguration } from '../state/layout/kubelet-configuration.ts';
import type { Layout } from '../state/layout/layout.ts';

function isKubeletFileEdited(config: ClusterConfig, existing: Layout): boolean {
  const file = config.nodes.kubeletConfig;
  if (file === '' || file !== existing.config.nodes.kubeletConfig) return false;
  if (!isDeepStrictEqual(config.flags.kubelet, existing.config.flags.kubelet)) return false;
  return existing.nodes
    .filter(({ name }) => stateOf(existing, name).state !== 'stopped')
    .filter(({ name }) => !Object.keys(oldSettingsOf(existing, name)).some((key) => key.includes('kubelet')))
    .some((node) => hasOldConfiguration(config, node));
}

/** Returns the files that were edited after a running component read them. plan.ts reports edits of cluster.yaml. */
export function editedFiles(config: ClusterConfig, existing: Layout): string[] {
  const atStarts = existing.replicas
    .filter(({ name }) => stateOf(existing, name).state !== 'stopped')
    .map(({ name }) => fileHashesOf(existing, name));
  const ofReplicas = Object.entries(startFileHashes(config))
    .filter(([path, hash]) => atStarts.some((hashes) => path in hashes && hashes[path] !== hash))
    .map(([path]) => path);
  return isKubeletFileEdited(config, existing) ? [...ofReplicas, config.nodes.kubeletConfig] : ofReplicas;
}
