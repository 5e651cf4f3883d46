import { newBadRequest, StatusError } from '../../../api/meta/status.ts';
import type { TokenRequestSpec } from '../../../api/types/authentication-v1.ts';
import { defaultSeconds } from '../../authentication/service-account-tokens.ts';
import { admitSubresource } from '../../objects/create-object.ts';
import { sendAny } from '../answer.ts';
import { negotiateOrThrow } from '../negotiation.ts';
import { objectOf } from '../request-body.ts';
import { writeOptions } from '../request-options.ts';
import { writeOf, type ResourceRequest } from '../resource-request.ts';

const tokenRequestKind = { group: 'authentication.k8s.io', version: 'v1', kind: 'TokenRequest' };

/** POST serviceaccounts/{name}/token, which `kubectl create token` and kubelets use. */
export async function requestToken(request: ResourceRequest): Promise<void> {
  const { ctx, services } = request;
  const { name, namespace } = ctx.info;
  const form = { ...negotiateOrThrow(ctx), as: 'object' as const };
  const options = writeOptions(ctx, 'CreateOptions');
  const object = objectOf(ctx, tokenRequestKind, options);
  const { tokenIssuer } = services;
  if (tokenIssuer === undefined) {
    const why = 'this server has no key to sign tokens with: start it with --service-account-signing-key-file';
    throw new StatusError(501, 'NotImplemented', why, { kind: 'serviceaccounts', name });
  }
  const named = object.metadata?.name;
  if (named && named !== name) {
    throw newBadRequest(`the name of the object (${named}) does not match the name on the URL (${name})`);
  }
  const specOf = (): TokenRequestSpec => (object['spec'] ??= {});
  specOf().expirationSeconds ??= defaultSeconds;
  await admitSubresource(writeOf(request, options.dryRun), object, () => {
    // NodeRestriction has already run, because it must see whether the client asked for an audience
    if (!specOf().audiences?.length) specOf().audiences = [...tokenIssuer.audiences];
    object.metadata = { ...object.metadata, name };
  });
  const warn = (text: string): void => ctx.reply.warn(text);
  sendAny(ctx, 201, await tokenIssuer.mint(object, namespace, name, warn), form);
}
