import type { ConfigMap, Secret } from '../../../api/types/core-v1.ts';
import { signingToken } from '../../../api/meta/bootstrap-token.ts';
import { deepEqual } from '../../../api/meta/deep-equal.ts';

const signaturePrefix = 'jws-kubeconfig-';
const contentKey = 'kubeconfig';

/** Signs a string with a token, and returns a detached JWS: the header and the signature, without the payload. */
export type SignText = (text: string, tokenId: string, tokenSecret: string) => Promise<string>;

/**
 * Returns the ConfigMap with one signature for each token that may sign, and no other signatures; undefined if it needs
 * no change.
 */
export async function signedMap(
  map: ConfigMap,
  tokens: readonly Secret[],
  sign: SignText,
  nowMs: number,
): Promise<ConfigMap | undefined> {
  const content = map.data?.[contentKey];
  if (content === undefined) return undefined;
  const data = Object.fromEntries(Object.entries(map.data ?? {}).filter(([key]) => !key.startsWith(signaturePrefix)));
  for (const secret of tokens) {
    const token = signingToken(secret, nowMs);
    if (token !== undefined) data[signaturePrefix + token.id] ??= await sign(content, token.id, token.secret);
  }
  return deepEqual(data, map.data) ? undefined : { ...map, data };
}
