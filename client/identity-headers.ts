import type { Clock } from '../base/clock.ts';
import { textOrEmpty } from '../base/system/text-or-empty.ts';
import { escapedHeaderName } from '../base/http/header-bytes.ts';
import type { ClientConfig, Impersonation } from './types.ts';

type Headers = Record<string, string | string[]>;

/** As in client-go, we read token files again after this time, because tokens are renewed. */
const tokenFileMaxAgeMs = 60_000;

function impersonationHeaders({ user = '', uid, groups = [], extra = {} }: Impersonation): Headers {
  return {
    'impersonate-user': user,
    ...(uid !== undefined && { 'impersonate-uid': uid }),
    ...(groups.length > 0 && { 'impersonate-group': [...groups] }),
    ...Object.fromEntries(
      Object.entries(extra).map(([name, values]) => [
        `impersonate-extra-${escapedHeaderName(name.toLowerCase())}`,
        [...values],
      ]),
    ),
  };
}

/** Returns a function that builds the headers that identify the user. It rereads `tokenFile` once a minute. */
export function identityHeaders(config: ClientConfig, clock: Clock): () => Headers {
  const { token, tokenFile, impersonate, basic } = config;
  const fixed = {
    ...(impersonate && impersonationHeaders(impersonate)),
    ...(basic && {
      authorization: `Basic ${Buffer.from(`${basic.username}:${basic.password}`).toString('base64')}`,
    }),
  };
  let known = token;
  let readAtMs = -Infinity;
  return () => {
    if (tokenFile !== undefined && clock.monotonicMs() - readAtMs >= tokenFileMaxAgeMs) {
      readAtMs = clock.monotonicMs();
      // the file may be unreadable during its replacement; the last token then stays in use
      known = textOrEmpty(tokenFile).trim() || known;
    }
    return known === undefined ? fixed : { ...fixed, authorization: `Bearer ${known}` };
  };
}
