import type { Container, EnvVar, FileKeySelector, Pod, Service } from '../../../api/types/core-v1.ts';
import { hostPort } from '../../../base/net/host-port.ts';
import { isStatic } from '../static/manifest.ts';
import { readEnvFile, valueInEnvFile } from './env-file.ts';
import { fieldValue, resourceValue, type NodeFacts } from './field-ref.ts';
import { MissingSourceError } from './missing-source.ts';
import { configMapData, secretData, type PodSources } from './pod-sources.ts';

/** Replaces `$(NAME)` by the variable's value. Unknown names stay as they are, and `$$` becomes a dollar sign. */
export const expand = (text: string, variables: ReadonlyMap<string, string>): string =>
  text.replace(/\$\$|\$\(([^)]*)\)/g, (all, name: string | undefined) =>
    name === undefined ? '$' : (variables.get(name) ?? all),
  );

/** Makes variables such as `REDIS_SERVICE_HOST`, in the format of Docker's links. Headless Services have none. */
export function serviceVariables(services: readonly Service[]): Map<string, string> {
  const out = new Map<string, string>();
  for (const { metadata, spec } of services) {
    const ip = spec?.clusterIP;
    if (!ip || ip === 'None') continue;
    const prefix = (metadata?.name ?? '').toUpperCase().replaceAll('-', '_');
    const ports = spec.ports ?? [];
    out.set(`${prefix}_SERVICE_HOST`, ip);
    if (ports[0]) out.set(`${prefix}_SERVICE_PORT`, String(ports[0].port));
    for (const { name, port } of ports) {
      if (name) out.set(`${prefix}_SERVICE_PORT_${name.toUpperCase().replaceAll('-', '_')}`, String(port));
    }
    ports.forEach(({ protocol = 'TCP', port }, i) => {
      const url = `${protocol.toLowerCase()}://${hostPort(ip, port)}`;
      const key = `${prefix}_PORT_${port}_${protocol}`;
      if (i === 0) out.set(`${prefix}_PORT`, url);
      out
        .set(key, url)
        .set(`${key}_PROTO`, protocol.toLowerCase())
        .set(`${key}_PORT`, String(port))
        .set(`${key}_ADDR`, ip);
    });
  }
  return out;
}

export interface EnvironmentContext {
  readonly pod: Pod;
  readonly container: Container;
  readonly sources: PodSources;
  readonly node: NodeFacts;
  readonly podIps: readonly string[];
  /** true if containers are simulated. They write no files, so variables with a `fileKeyRef` are skipped */
  readonly isSimulated?: boolean;
  /** the path on the host for each mounted volume */
  readonly volumes?: ReadonlyMap<string, string>;
}

async function sourced(
  { pod, sources }: EnvironmentContext,
  kind: 'configmap' | 'secret',
  name: string,
  optional: boolean | undefined,
): Promise<Map<string, Buffer>> {
  const namespace = pod.metadata?.namespace ?? '';
  const data =
    kind === 'secret'
      ? await sources.secret(namespace, name).then((found) => found && secretData(found))
      : await sources.configMap(namespace, name).then((found) => found && configMapData({ data: found.data }));
  if (data === undefined && !optional) throw new MissingSourceError(`${kind} "${name}" not found`);
  return data ?? new Map();
}

async function fileValue(
  { volumeName, path, key, optional }: FileKeySelector,
  volumes: EnvironmentContext['volumes'],
): Promise<string | undefined> {
  const volume = volumes?.get(volumeName);
  if (volume === undefined)
    throw new MissingSourceError(`cannot find the volume "${volumeName}" referenced by FileKeyRef`);
  const text = await readEnvFile(volume, path).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
    return '';
  });
  const value = valueInEnvFile(text, key);
  if (value !== '' || optional) return value || undefined;
  throw new MissingSourceError(`environment variable key "${key}" not found in file "${path}"`);
}

async function valueOf(
  context: EnvironmentContext,
  variable: EnvVar,
  known: ReadonlyMap<string, string>,
): Promise<string | undefined> {
  const from = variable.valueFrom;
  if (from === undefined) return expand(variable.value ?? '', known);
  const { pod, container, node, podIps } = context;
  if (from.fieldRef) return fieldValue(from.fieldRef.fieldPath, pod, node, podIps);
  if (from.resourceFieldRef) return resourceValue(from.resourceFieldRef, pod, container, node);
  if (from.fileKeyRef) return context.isSimulated ? undefined : fileValue(from.fileKeyRef, context.volumes);
  const kind = from.secretKeyRef ? 'secret' : 'configmap';
  const selector = from.secretKeyRef ?? from.configMapKeyRef;
  if (selector === undefined)
    throw new MissingSourceError(`variable ${variable.name} has a source that is not supported`);
  const data = await sourced(context, kind, selector.name ?? '', selector.optional);
  const value = data.get(selector.key);
  if (value !== undefined) return value.toString();
  if (selector.optional) return undefined;
  const what = kind === 'secret' ? 'Secret' : 'ConfigMap';
  throw new MissingSourceError(
    `couldn't find key ${selector.key} in ${what} ${pod.metadata?.namespace}/${selector.name}`,
  );
}

/** Returns a container's environment. `env` overrides `envFrom`, which overrides the variables for Services. */
export async function environmentOf(context: EnvironmentContext): Promise<Map<string, string>> {
  const { pod, container, sources } = context;
  const namespace = pod.metadata?.namespace ?? '';
  // static pods do not wait for the list of Services, because they must start without an API server
  if (!isStatic(pod)) await sources.servicesKnown?.();
  const master = sources.services('default').filter(({ metadata }) => metadata?.name === 'kubernetes');
  const linked = pod.spec?.enableServiceLinks === false ? [] : sources.services(namespace);
  const known = serviceVariables([...master, ...linked]);
  for (const { prefix = '', configMapRef, secretRef } of container.envFrom ?? []) {
    const reference = configMapRef ?? secretRef;
    const kind = configMapRef ? 'configmap' : 'secret';
    const data = await sourced(context, kind, reference?.name ?? '', reference?.optional);
    for (const [key, value] of data) known.set(prefix + key, value.toString());
  }
  for (const variable of container.env ?? []) {
    const value = await valueOf(context, variable, known);
    if (value !== undefined) known.set(variable.name, value);
  }
  return known;
}
