import { createHash } from 'node:crypto';
import type { ClusterTrustBundle } from '../../../api/types/certificates-v1.ts';
import { deleteByUid } from '../../../client/delete-by-uid.ts';
import { clusterTrustBundles } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { ensureCreated } from '../ensure-object.ts';
import { idleController } from '../idle-controller.ts';
import { keyReconciler } from '../key-reconciler.ts';
import { watch } from '../watch.ts';

const signerName = 'kubernetes.io/kube-apiserver-serving';

/** The bundle for these certificates. Its name contains their hash, so new certificates get a new bundle. */
export function bundleOf(trustBundle: string): ClusterTrustBundle {
  const hash = createHash('sha256').update(trustBundle).digest('hex').slice(0, 24);
  return { metadata: { name: `${signerName.replace('/', ':')}:${hash}` }, spec: { signerName, trustBundle } };
}

/** Publishes the CA of the API server's certificate as a ClusterTrustBundle, for projected volumes. */
export function trustBundleController(context: ControllerContext): Controller {
  const { rootCa } = context.settings;
  if (rootCa === undefined) return idleController;
  const wanted = bundleOf(rootCa);
  const bundles = context.informers.informer(clusterTrustBundles, {
    fieldSelector: `spec.signerName=${signerName}`,
    mayBeUnknown: true,
  });
  return keyReconciler(context, {
    name: 'kube-apiserver-serving-clustertrustbundle-publisher',
    workers: 1,
    listKeys: () => signerName,
    watches: [watch(bundles, { wakes: () => signerName })],
    async reconcile() {
      const client = context.client.resource(clusterTrustBundles);
      const known = bundles.lister.list();
      const current = known.find(({ metadata }) => metadata?.name === wanted.metadata?.name);
      if (current === undefined) await ensureCreated(client, wanted, '');
      else if (current.spec.trustBundle !== rootCa) await client.update({ ...current, spec: wanted.spec });
      for (const bundle of known) if (bundle !== current) await deleteByUid(client, bundle);
    },
  });
}
