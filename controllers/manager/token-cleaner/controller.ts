import { deleteByUid } from '../../../client/delete-by-uid.ts';
import { secrets } from '../../../client/resources.ts';
import { bootstrapTokenNamespace, bootstrapTokenType, remainingMs } from '../../../api/meta/bootstrap-token.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { reconciler } from '../reconciler.ts';

/** Deletes expired bootstrap tokens. */
export const tokenCleanerController = (context: ControllerContext): Controller =>
  reconciler(context, {
    name: 'token-cleaner',
    workers: 1,
    for: context.informers.informer(secrets, {
      namespace: bootstrapTokenNamespace,
      fieldSelector: `type=${bootstrapTokenType}`,
    }),
    only: ({ type }) => type === bootstrapTokenType,
    async reconcile(token) {
      const leftMs = remainingMs(token, context.clock.nowMs());
      if (leftMs === Number.POSITIVE_INFINITY) return undefined;
      if (leftMs > 0) return { requeueAfterMs: leftMs };
      await deleteByUid(context.client.resource(secrets), token);
      return undefined;
    },
  });
