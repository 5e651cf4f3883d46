import type { ApiServerOptions } from '../../apiserver/server.ts';
import type { Log } from '../../base/log.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import type { LoopSettings } from './control-loops/campaign.ts';
import type { Layout } from '../state/layout/layout.ts';

/** Flags without `--`, such as `{ 'runtime-config': 'api/all=true' }`. */
export type Flags = Readonly<Record<string, string | number | boolean | readonly string[]>>;

export interface ComponentFlags {
  readonly 'kube-apiserver'?: Flags;
  readonly 'kube-controller-manager'?: Flags;
  readonly 'kube-scheduler'?: Flags;
}

/** The options that `startCluster()` passes to the cluster's components. */
export interface ComponentOptions {
  /** if false, no controllers and no scheduler run, and the API server accepts pods without service accounts */
  readonly controllers?: boolean;
  readonly flags?: ComponentFlags;
}

/** The component settings that result from parsing the flags. */
export interface ComponentSettings {
  readonly apiServer?: Partial<ApiServerOptions>;
  readonly loops?: LoopSettings;
}

/** Called with the text of a reloaded encryption configuration. Rejects if the keys in it must not be used yet. */
export type AdmitKeys = (text: string) => Promise<void>;

/** Parses flags as Kubernetes' own components do. For an invalid flag, throws a UserError that names it. */
export type FlagReader = (
  layout: Layout,
  options: ComponentOptions,
  log: Log,
  admitKeys?: AdmitKeys,
) => Promise<ComponentSettings>;

/** Throws a UserError for an unknown flag or controller. Resolves with a message for each flag that has no effect. */
export type FlagChecker = (layout: Layout, options: ComponentOptions) => Promise<string[]>;

/** Components in separate processes read the options from this environment variable, as JSON. */
export const componentOptionsVariable = 'KUORUM_COMPONENT_OPTIONS';

/**
 * Reads the options of `startCluster()` from the environment, and merges them with the flags of cluster.yaml. If the
 * options have flags for a component, they replace all of that component's flags in cluster.yaml.
 */
export function componentOptionsOf(config: ClusterConfig, environment: NodeJS.ProcessEnv = {}): ComponentOptions {
  const options = JSON.parse(environment[componentOptionsVariable] || '{}') as ComponentOptions;
  const own = Object.entries(config.flags).filter(
    ([name, flags]) => name !== 'kubelet' && Object.keys(flags).length > 0,
  );
  return own.length === 0 ? options : { ...options, flags: { ...Object.fromEntries(own), ...options.flags } };
}
