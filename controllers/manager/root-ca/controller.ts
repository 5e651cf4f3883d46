import type { ConfigMap } from '../../../api/types/core-v1.ts';
import { configMaps, namespaces } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { ensureCreated } from '../ensure-object.ts';
import { idleController } from '../idle-controller.ts';
import { reconciler } from '../reconciler.ts';
import { watch } from '../watch.ts';

const mapName = 'kube-root-ca.crt';
const descriptionAnnotation = 'kubernetes.io/description';
const description =
  'Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or ' +
  'kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters.';

/** Returns the wanted ConfigMap; undefined if the existing one is up to date. */
function wantedMap(namespace: string, rootCa: string, existing: ConfigMap | undefined): ConfigMap | undefined {
  const data = { 'ca.crt': rootCa };
  const isSame = existing?.data?.['ca.crt'] === rootCa && Object.keys(existing.data).length === 1;
  if (isSame && existing.metadata?.annotations?.[descriptionAnnotation]) return undefined;
  const annotations = { ...existing?.metadata?.annotations, [descriptionAnnotation]: description };
  return { ...existing, metadata: { name: mapName, namespace, ...existing?.metadata, annotations }, data };
}

/** Publishes the cluster's CA in each namespace, so that pods can verify the API server's certificate. */
export function rootCaController(context: ControllerContext): Controller {
  const { rootCa } = context.settings;
  if (rootCa === undefined) return idleController;
  const maps = context.informers.informer(configMaps, { fieldSelector: `metadata.name=${mapName}` });
  return reconciler(context, {
    name: 'root-ca-certificate-publisher',
    workers: 2,
    for: namespaces,
    only: ({ metadata }) => metadata?.deletionTimestamp === undefined,
    watches: [watch(maps, { wakes: ({ metadata }) => metadata?.namespace })],
    async reconcile(_, namespace) {
      const existing = maps.lister.get(mapName, namespace);
      const wanted = wantedMap(namespace, rootCa, existing);
      if (!wanted) return;
      const resource = context.client.resource(configMaps);
      if (existing) await resource.update(wanted);
      else await ensureCreated(resource, wanted, namespace);
    },
  });
}
