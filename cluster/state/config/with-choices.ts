import { flagOf } from '../../../base/text/flag-of.ts';
import { UserError } from '../../../base/user-error.ts';
import { configSchema, type ClusterConfig } from './config-schema.ts';
import { widenPodCidrFor, withRanges } from './network-ranges.ts';
import type { Rule } from './rule.ts';

/** Settings from flags or library options, which override those in cluster.yaml. */
export interface Choices {
  readonly name?: string | undefined;
  readonly replicas?: number | undefined;
  readonly nodes?: number | undefined;
  readonly runtime?: string | undefined;
  readonly port?: number | undefined;
  /** the pods' range: IPv4, IPv6, or both with a comma between them */
  readonly clusterCidr?: string | undefined;
  /** the Services' range, in the same format */
  readonly serviceClusterIpRange?: string | undefined;
  /** where the cluster sends its logs */
  readonly otlpEndpoint?: string | undefined;
  /** the kinds of logs to export, separated by commas */
  readonly otlpLogs?: string | undefined;
}

/**
 * Applies the choices to `base`. An invalid one throws a UserError that names its CLI flag or its library option,
 * depending on `as`. For a new cluster (`isNew`), the default pod CIDR is widened if the nodes need more subnets.
 */
export function withChoices(
  base: ClusterConfig,
  choices: Choices,
  as: 'names' | 'flags',
  isNew: boolean,
): ClusterConfig {
  const accept = <T>(name: keyof Choices, rule: Rule<T>, value: number | string): T => {
    const result = rule.read(String(value));
    if ('problem' in result) throw new UserError(`${as === 'flags' ? flagOf(name) : name} ${result.problem}`);
    return result.value;
  };
  const { nodes } = base;
  const ranges = (name: 'clusterCidr' | 'serviceClusterIpRange', rule: Rule<string>): string | undefined =>
    choices[name] === undefined ? undefined : accept(name, rule, choices[name]);
  const network = withRanges(base.network, {
    podCidr: ranges('clusterCidr', configSchema.network.podCidr),
    serviceCidr: ranges('serviceClusterIpRange', configSchema.network.serviceCidr),
  });
  const count = accept('nodes', configSchema.nodes.count, choices.nodes ?? nodes.count);
  const { runtime, otlpEndpoint, otlpLogs } = choices;
  return {
    ...base,
    name: accept('name', configSchema.name, choices.name ?? base.name),
    network: isNew ? widenPodCidrFor(count, network) : network,
    replicas: accept('replicas', configSchema.replicas, choices.replicas ?? base.replicas),
    port: accept('port', configSchema.port, choices.port ?? base.port),
    nodes: {
      ...nodes,
      count,
      runtime: runtime === undefined ? nodes.runtime : accept('runtime', configSchema.nodes.runtime, runtime),
    },
    otlp: {
      ...base.otlp,
      ...(otlpEndpoint !== undefined && {
        endpoint: accept('otlpEndpoint', configSchema.otlp.endpoint, otlpEndpoint),
      }),
      ...(otlpLogs !== undefined && { logs: accept('otlpLogs', configSchema.otlp.logs, otlpLogs) }),
    },
  };
}
