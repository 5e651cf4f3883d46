import { invalid } from '../../../api/meta/field-error.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import { newBadRequest, newInvalid } from '../../../api/meta/status.ts';
import type { DeleteOptions } from '../../../api/types/meta-v1.ts';
import type { Eviction } from '../../../api/types/policy-v1.ts';
import { evictPod } from '../../objects/evict-pod.ts';
import { admitSubresource } from '../../objects/create-object.ts';
import { sendAny } from '../answer.ts';
import { created } from './binding.ts';
import { negotiateOrThrow } from '../negotiation.ts';
import { objectOf } from '../request-body.ts';
import { isDryRun, validateDeleteOptions, writeOptions } from '../request-options.ts';
import { writeOf, type ResourceRequest } from '../resource-request.ts';

const evictionKind = { group: 'policy', version: 'v1', kind: 'Eviction' };

/** Returns the eviction's DeleteOptions, with `dryRun` set if the request is a dry run. */
function deleteOptionsOf(eviction: Eviction, dryRun: boolean, name: string): DeleteOptions {
  const options = (eviction.deleteOptions ?? {}) as DeleteOptions & Record<string, unknown>;
  const breaking = 'ignoreStoreReadErrorWithClusterBreakingPotential';
  if (options[breaking] === true) {
    const why = 'can not be set for pod eviction, try after removing the option';
    throw newInvalid(evictionKind, name, [invalid(`deleteOptions.${breaking}`, true, why)]);
  }
  validateDeleteOptions(options);
  return { ...options, ...(dryRun && !options.dryRun?.length && { dryRun: ['All'] }) };
}

/** POST of pods/eviction: a delete that disruption budgets may refuse. */
export async function evict(request: ResourceRequest): Promise<void> {
  const { ctx } = request;
  const { name } = ctx.info;
  const form = { ...negotiateOrThrow(ctx), as: 'object' as const };
  const options = writeOptions(ctx, 'CreateOptions');
  const eviction = objectOf(ctx, evictionKind, options) as unknown as Eviction;
  if ((eviction.metadata?.name ?? '') !== name) {
    throw newBadRequest('name in URL does not match name in Eviction object');
  }
  const write = writeOf(request, options.dryRun);
  await admitSubresource(write, eviction as unknown as KubeObject);
  const wanted = deleteOptionsOf(eviction, options.dryRun, name);
  await evictPod({ ...write, dryRun: isDryRun(wanted) }, wanted);
  sendAny(ctx, 201, created, form);
}
