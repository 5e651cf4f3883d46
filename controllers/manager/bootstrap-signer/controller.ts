import { FlattenedSign } from 'jose';
import { isConflict, isNotFound } from '../../../client/api-errors.ts';
import { configMaps, secrets } from '../../../client/resources.ts';
import { bootstrapTokenNamespace, bootstrapTokenType } from '../../../api/meta/bootstrap-token.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { reconciler } from '../reconciler.ts';
import { watch } from '../watch.ts';
import { signedMap, type SignText } from './plan.ts';

const mapNamespace = 'kube-public';
const mapName = 'cluster-info';

/** Creates a detached JWS with HS256 (RFC 7515, appendix F). Nodes that know the bootstrap token can verify it. */
const detachedSignature: SignText = async (text, kid, secret) => {
  const signer = new FlattenedSign(Buffer.from(text)).setProtectedHeader({ alg: 'HS256', kid });
  const { protected: header, signature } = await signer.sign(Buffer.from(secret));
  return `${header}..${signature}`;
};

/** Signs kube-public/cluster-info with the bootstrap tokens, so that new nodes can trust it with just a token. */
export function bootstrapSignerController(context: ControllerContext): Controller {
  const maps = context.informers.informer(configMaps, {
    namespace: mapNamespace,
    fieldSelector: `metadata.name=${mapName}`,
  });
  const tokens = context.informers.informer(secrets, {
    namespace: bootstrapTokenNamespace,
    fieldSelector: `type=${bootstrapTokenType}`,
  });
  return reconciler(context, {
    name: 'bootstrap-signer',
    workers: 1,
    for: maps,
    watches: [watch(tokens, { wakes: () => `${mapNamespace}/${mapName}` })],
    async reconcile(map) {
      const own = tokens.lister.list(bootstrapTokenNamespace).filter(({ type }) => type === bootstrapTokenType);
      const signed = await signedMap(map, own, detachedSignature, context.clock.nowMs());
      if (signed === undefined) return;
      try {
        await context.client.resource(configMaps).update(signed);
      } catch (error) {
        // Ignore a conflict or a deletion: the watch will report that change to the ConfigMap.
        if (!isNotFound(error) && !isConflict(error)) throw error;
      }
    },
  });
}
