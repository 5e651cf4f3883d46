import type { Deployment } from '../../api/types/apps-v1.ts';
import type { Container, Pod, Secret } from '../../api/types/core-v1.ts';
import { messageOf } from '../../base/message-of.ts';
import type { KubeObject } from '../../client/types.ts';
import { environmentOf } from '../../node/kubelet/sources/environment.ts';
import type { PodSources } from '../../node/kubelet/sources/pod-sources.ts';

/** The node that downward API variables such as `spec.nodeName` refer to: this machine, where the operator runs. */
const node = { name: 'localhost', ips: ['127.0.0.1'], allocatable: {} };

/** Merges `stringData` into `data`, as the API server does. */
function stored({ data, stringData = {}, ...rest }: Secret): Secret {
  const encoded = Object.entries(stringData).map(([key, text]) => [key, Buffer.from(text).toString('base64')]);
  return { ...rest, data: { ...data, ...(Object.fromEntries(encoded) as Record<string, string>) } };
}

function sourcesIn(setup: readonly KubeObject[]): PodSources {
  const find = (kind: string, namespace: string, name: string): KubeObject | undefined =>
    setup.find(
      (one) => one.kind === kind && one.metadata?.name === name && (one.metadata.namespace ?? 'default') === namespace,
    );
  const sources: Pick<PodSources, 'configMap' | 'secret' | 'services'> = {
    configMap: async (namespace, name) => find('ConfigMap', namespace, name),
    secret: async (namespace, name) => {
      const secret = find('Secret', namespace, name);
      return secret && stored(secret);
    },
    services: () => [],
  };
  return sources as PodSources;
}

/**
 * Finds the operator's container. It need not be the first, because sidecars such as kube-rbac-proxy may precede it.
 */
const mainOf = (containers: readonly Container[]): Container | undefined =>
  containers.find(({ name }) => /manager|operator|controller/.test(name)) ??
  containers.find(({ name }) => !name.includes('proxy')) ??
  containers[0];

/**
 * Returns the environment variables that a pod of the Deployment would get. If a variable's ConfigMap or Secret is not
 * among the `setup` objects, omits the variable and calls `note`.
 */
export async function deploymentEnv(
  { metadata = {}, spec }: Deployment,
  setup: readonly KubeObject[],
  note: (text: string) => void,
): Promise<Record<string, string>> {
  const { name, namespace = 'default' } = metadata;
  const pod: Pod = { ...spec?.template, metadata: { ...spec?.template.metadata, name, namespace } };
  const main = mainOf(pod.spec?.containers ?? []);
  if (main === undefined) return {};
  const context = { pod, sources: sourcesIn(setup), node, podIps: node.ips, isSimulated: true };
  let container: Container = { ...main, envFrom: [], env: [] };
  let variables = new Map<string, string>();
  const tryWith = async (more: Partial<Container>, what: string): Promise<void> => {
    try {
      variables = await environmentOf({ ...context, container: { ...container, ...more } });
      container = { ...container, ...more };
    } catch (error) {
      note(`Deployment ${name}: ${what} is left out: ${messageOf(error)}`);
    }
  };
  for (const source of main.envFrom ?? []) await tryWith({ envFrom: [...container.envFrom!, source] }, 'an envFrom');
  for (const variable of main.env ?? []) await tryWith({ env: [...container.env!, variable] }, variable.name);
  return Object.fromEntries(variables);
}
