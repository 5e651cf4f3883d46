import type { Authorizer } from './authorizer.ts';
import { resourceRequest } from '../request/request-info.ts';
import type { User } from '../../api/meta/user.ts';

/** True if the user may approve, sign or attest for this signer, or for all signers of its domain. */
export async function maySign(
  authorizer: Authorizer,
  user: User,
  verb: 'approve' | 'sign' | 'attest',
  signerName: string,
): Promise<boolean> {
  for (const name of [signerName, `${signerName.split('/')[0]}/*`]) {
    const check = resourceRequest(verb, { group: 'certificates.k8s.io', version: '*', resource: 'signers', name });
    if ((await authorizer.authorize(user, check)).allowed) return true;
  }
  return false;
}
