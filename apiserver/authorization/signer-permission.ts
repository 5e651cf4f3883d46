import type { Authorizer } from './authorizer.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { User } from '../../api/meta/user.ts';

const info = (verb: string, name: string): RequestInfo => ({
  isResourceRequest: true,
  verb,
  path: '',
  group: 'certificates.k8s.io',
  version: '*',
  resource: 'signers',
  subresource: '',
  namespace: '',
  name,
});

/** True if the user may approve, sign or attest for this signer, or for all signers of its domain. */
export async function maySign(
  authorizer: Authorizer,
  user: User,
  verb: 'approve' | 'sign' | 'attest',
  signerName: string,
): Promise<boolean> {
  for (const name of [signerName, `${signerName.split('/')[0]}/*`]) {
    if ((await authorizer.authorize(user, info(verb, name))).allowed) return true;
  }
  return false;
}
