import type { Container, Pod, Volume, VolumeMount } from '../../../api/types/core-v1.ts';
import type { ClusterView } from '../causes/cluster-view.ts';

/** A ConfigMap or Secret with its decoded values. */
export interface Source {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
  readonly values: ReadonlyMap<string, string>;
}

/**
 * A failing container, with everything that may explain the failure.
 * It holds values of Secrets, so it is never sent to the dashboard page.
 */
export interface Suspect {
  readonly pod: Pod;
  readonly container: Container;
  /** the container's field path in the pod, such as `spec.containers.0` */
  readonly path: string;
  /** the container's last log lines, or the runtime's message if it did not start; Secret values are removed */
  readonly lines: readonly string[];
  /** the ConfigMaps and Secrets that could be read */
  readonly sources: readonly Source[];
  readonly cluster: ClusterView;
}

/** A diagnosed cause of a container's failure, such as a wrong setting. Its texts never hold a Secret's value. */
export interface Mistake {
  readonly why: string;
  readonly advice: string;
  /** the path of the Pod field that has the mistake */
  readonly field?: string;
}

/** An environment variable or a mounted file. */
export interface Setting {
  /** the variable's name, or the file's path */
  readonly name: string;
  /** undefined if it is not known */
  readonly value: string | undefined;
  readonly field: string;
  readonly from?: { readonly source: Source; readonly key: string };
}

const sourceOf = ({ sources }: Suspect, kind: Source['kind'], name: string | undefined): Source | undefined =>
  sources.find((source) => source.kind === kind && source.name === name);

const settingIn = (source: Source | undefined, key: string, name: string, field: string): Setting => ({
  name,
  field,
  value: source?.values.get(key),
  from: source && { source, key },
});

/** Returns a suffix such as ` (key password of the Secret db)`, or '' unless a ConfigMap or Secret set the value. */
export const originOf = ({ from }: Setting): string =>
  from === undefined ? '' : ` (key ${from.key} of the ${from.source.kind} ${from.source.name})`;

/** Returns the container's environment variables. If two have the same name, the later one wins. */
export function variablesOf(suspect: Suspect): Setting[] {
  const { container, path } = suspect;
  const taken = (container.envFrom ?? []).flatMap(({ configMapRef, secretRef, prefix = '' }, i) => {
    const source = sourceOf(suspect, secretRef ? 'Secret' : 'ConfigMap', (secretRef ?? configMapRef)?.name);
    return [...(source?.values.keys() ?? [])].map((key) =>
      settingIn(source, key, prefix + key, `${path}.envFrom.${i}`),
    );
  });
  const own = (container.env ?? []).map(({ name, value = '', valueFrom }, i): Setting => {
    const field = `${path}.env.${i}`;
    if (valueFrom === undefined) return { name, value, field };
    const ref = valueFrom.secretKeyRef ?? valueFrom.configMapKeyRef;
    const source = sourceOf(suspect, valueFrom.secretKeyRef ? 'Secret' : 'ConfigMap', ref?.name);
    return settingIn(source, ref?.key ?? '', name, field);
  });
  return [...new Map([...taken, ...own].map((each) => [each.name, each])).values()];
}

export interface Mount {
  readonly mount: VolumeMount;
  readonly field: string;
  /** `the ConfigMap settings`, or `the volume data` */
  readonly title: string;
  /** the files, named by their paths in the volume; undefined unless all of them are known */
  readonly files: readonly Setting[] | undefined;
  readonly volume: Volume | undefined;
}

function filesOf(suspect: Suspect, volume: Volume | undefined, field: string): Setting[] | undefined {
  const { configMap, secret, projected } = volume ?? {};
  const parts = projected?.sources ?? [{ configMap, secret: secret && { ...secret, name: secret.secretName } }];
  const lists = parts.map((part) => {
    const ref = part.secret ?? part.configMap;
    const source = sourceOf(suspect, part.secret ? 'Secret' : 'ConfigMap', ref?.name);
    const items = ref?.items?.length
      ? ref.items
      : [...(source?.values.keys() ?? [])].map((key) => ({ key, path: key }));
    return source && items.map(({ key, path }) => settingIn(source, key, path, field));
  });
  return lists.every((list) => list !== undefined) ? lists.flat() : undefined;
}

export const mountsOf = (suspect: Suspect): Mount[] =>
  (suspect.container.volumeMounts ?? []).map((mount, i) => {
    const field = `${suspect.path}.volumeMounts.${i}`;
    const volume = suspect.pod.spec?.volumes?.find(({ name }) => name === mount.name);
    const title = volume?.configMap
      ? `the ConfigMap ${volume.configMap.name}`
      : volume?.secret
        ? `the Secret ${volume.secret.secretName}`
        : `the volume ${mount.name}`;
    // logs name the path that the runtime mounts: `/data` for `data`, `//data` and `/./data/`
    const mountPath = `/${mount.mountPath}`.replace(/\/\.?(?=\/|$)/g, '');
    return { mount: { ...mount, mountPath }, field, title, volume, files: filesOf(suspect, volume, field) };
  });

/** Returns the files mounted from ConfigMaps and Secrets, each named by its path in the container. */
export const mountedFilesOf = (suspect: Suspect): Setting[] =>
  mountsOf(suspect).flatMap(({ mount: { mountPath, subPath }, files = [] }) =>
    subPath
      ? files.filter(({ name }) => name === subPath).map((file) => ({ ...file, name: mountPath }))
      : files.map((file) => ({ ...file, name: `${mountPath}/${file.name}` })),
  );

export const logContains = ({ lines }: Suspect, text: string | RegExp): boolean =>
  lines.some((line) => (typeof text === 'string' ? line.includes(text) : text.test(line)));

/** Returns the program that runc or crun could not find in the container. */
export function missingProgram({ lines }: Suspect): string | undefined {
  const [, byRunc, byCrun] =
    /exec: "([^"]*)": (?:executable file|stat .*no such)|executable file `([^`]*)` not found/.exec(lines.join('\n')) ??
    [];
  return byRunc ?? byCrun;
}

/** True if the text mentions this path or one below it. `/data2` and `/var/data` do not count for `/data`. */
export function mentionsPath(text: string, path: string): boolean {
  const parts = text.replaceAll(/\\[nt]/g, ' ').split(path); // a JSON log escapes line breaks and tabs
  return parts.slice(1).some((after, i) => !/[\w-]$/.test(parts[i] ?? '') && !/^\.?[\w-]/.test(after));
}
