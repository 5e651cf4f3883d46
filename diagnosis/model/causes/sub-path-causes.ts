import type { ConfigMap, PodSpec, VolumeMount } from '../../../api/types/core-v1.ts';
import { closest } from '../../../base/text/suggest.ts';
import { warning, type Cause } from './cause.ts';
import { firstCause, kindIds, abbreviatedList, type ClusterView } from './cluster-view.ts';
import { containersIn } from './spec-references.ts';

/**
 * Returns a cause if a mount's subPath is not one of the volume's files. `title` names the volume's source in the
 * message, for example `the ConfigMap app-config`.
 */
export function subPathCause(
  { subPath, mountPath }: VolumeMount,
  title: string,
  files: readonly string[],
  field: string,
): Cause | undefined {
  const wanted = subPath?.replaceAll(/^\.(\/|$)|\/$/g, '');
  if (!wanted || files.some((name) => `${name}/`.startsWith(`${wanted}/`))) return undefined;
  const similar = closest(wanted, files);
  return warning(
    `gets an empty folder at ${mountPath}`,
    `The subPath ${subPath} is not a file of ${title}, so an empty folder is mounted at ${mountPath}.`,
    similar ? `Set subPath to ${similar}.` : `Set subPath to one of its files: ${abbreviatedList(files) || 'none'}.`,
    { field: `${field}.subPath` },
  );
}

/** Checks the subPaths in mounts of ConfigMaps. The cause's `field` is relative to the pod. */
export const podSubPathCause = (
  spec: PodSpec | undefined,
  namespace: string,
  cluster: ClusterView,
): Cause | undefined =>
  firstCause(containersIn(spec), ([{ volumeMounts }, path]) =>
    firstCause(volumeMounts, (mount, i) => {
      const { name = '', items, optional } = spec?.volumes?.find((each) => each.name === mount.name)?.configMap ?? {};
      const found = mount.subPath && name && !optional && cluster.get<ConfigMap>(kindIds.ConfigMap, namespace, name);
      if (!found) return undefined;
      const files = items?.length
        ? items.map((item) => item.path)
        : Object.keys({ ...found.data, ...found.binaryData });
      return subPathCause(mount, `the ConfigMap ${name}`, files, `${path}.volumeMounts.${i}`);
    }),
  );
