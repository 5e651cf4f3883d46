import { newBadRequest, StatusError } from '../../../api/meta/status.ts';
import { aggregateText } from '../../../api/meta/field-error.ts';
import type { Binding } from '../../../api/types/core-v1.ts';
import { validateBinding } from '../../../api/kinds/core/binding.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import { bindPod } from '../../objects/bind-pod.ts';
import { admitSubresource } from '../../objects/create-object.ts';
import { sendAny } from '../answer.ts';
import { negotiateOrThrow } from '../negotiation.ts';
import { objectOf } from '../request-body.ts';
import { writeOptions } from '../request-options.ts';
import { writeOf, type ResourceRequest } from '../resource-request.ts';

const bindingKind = { group: '', version: 'v1', kind: 'Binding' };

function checkTarget(binding: Binding): void {
  const errors = validateBinding(binding);
  // kube-apiserver responds 500 here, not 422
  if (errors.length > 0) throw new StatusError(500, '', aggregateText(errors));
}

/** Answers a scheduler's POST to pods/binding or to `bindings`. For `bindings`, the pod's name is only in the body. */
export async function bind(request: ResourceRequest): Promise<void> {
  const { ctx } = request;
  const form = { ...negotiateOrThrow(ctx), as: 'object' as const };
  const options = writeOptions(ctx, 'CreateOptions');
  const binding = objectOf(ctx, bindingKind, options) as unknown as Binding;
  const name = ctx.info.name || (binding.metadata?.name ?? '');
  if ((binding.metadata?.name ?? '') !== name) {
    throw newBadRequest('name in URL does not match name in Binding object');
  }
  const write = { ...writeOf(request, options.dryRun), name };
  await admitSubresource({ ...write, subresource: 'binding' }, binding as unknown as KubeObject);
  checkTarget(binding);
  await bindPod(write, binding);
  sendAny(ctx, 201, created, form);
}

/** The response of subresources that return no object. */
export const created: KubeObject = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', code: 201 };
