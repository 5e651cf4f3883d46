import { decodeShape } from '../base/json-shape.ts';
import { machineTimeMs, systemClock } from '../base/clock.ts';
import { messageOf } from '../base/message-of.ts';
import type { CredentialSource } from './exec-credential.ts';
import type { OidcSettings } from './oidc-refresh.ts';

/** A token that expires within this margin is renewed, because it might expire before it reaches the server. */
const marginMs = 10_000;

/** True if the token is not about to expire. It does not check the signature, because the API server does. */
function isValid(idToken: string): boolean {
  try {
    const claims: unknown = JSON.parse(Buffer.from(idToken.split('.')[1] ?? '', 'base64url').toString());
    const { exp } = decodeShape(claims, { exp: 'number' });
    return (exp ?? 0) * 1000 - marginMs > machineTimeMs(systemClock);
  } catch (error) {
    throw new Error('its id-token is not a valid JWT', { cause: error });
  }
}

/**
 * Implements a kubeconfig's `oidc` auth-provider. Like kubectl, it renews an expired token at the issuer and writes
 * the new tokens into `file`, because issuers may accept a refresh token only once.
 */
export function oidcCredential(initial: OidcSettings, file: string, user: string): CredentialSource {
  let settings = initial;
  /** the last id-token that we know `file` to hold; older than ours if saving has failed */
  let savedIdToken = initial['id-token'];
  let pending: Promise<string | undefined> | undefined;
  const validToken = async (): Promise<string | undefined> => {
    try {
      if (settings['id-token'] && isValid(settings['id-token'])) return settings['id-token'];
      const { refreshTokens, savedTokens, saveTokens } = await import('./oidc-refresh.ts');
      // kubectl may have renewed the tokens meanwhile, and so used up our refresh token
      const saved = savedTokens(file, user, settings);
      // a JWT has dots, unlike YAML's `null`, which arrives as text
      if (saved?.['id-token']?.includes('.') && saved['id-token'] !== savedIdToken) {
        savedIdToken = saved['id-token'];
        settings = { ...settings, ...saved };
        if (isValid(savedIdToken)) return savedIdToken;
      }
      const tokens = await refreshTokens(settings);
      settings = { ...settings, ...tokens };
      await saveTokens(file, user, tokens);
      savedIdToken = tokens['id-token'];
      return tokens['id-token'];
    } catch (error) {
      throw new Error(`the kubeconfig's oidc login failed: ${messageOf(error)}`, { cause: error });
    }
  };
  return { token: () => (pending ??= validToken().finally(() => (pending = undefined))), forget() {} };
}
