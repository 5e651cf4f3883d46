import type { User } from '../../api/meta/user.ts';
import { silentLog, type Log } from '../../base/log.ts';
import type { TokenAuthenticator } from './bearer-authenticator.ts';
import { sha256 } from './sha256.ts';

/**
 * Splits a line of CSV. A field in double quotes can contain commas, and `""` for a quote. Returns undefined if a
 * quoted field does not end with its closing quote.
 */
function csvFields(line: string): string[] | undefined {
  const matches = [...`,${line}`.matchAll(/,\s*(?:"((?:[^"]|"")*)"\s*(?=,|$)|([^,]*))/g)];
  if (matches.some(([, , bare]) => bare?.startsWith('"'))) return undefined;
  return matches.map(([, quoted, bare = '']) => (quoted?.replaceAll('""', '"') ?? bare).trim());
}

/** Static tokens as in kube-apiserver's `--token-auth-file`, with lines like `token,user,uid,"group1,group2"`. */
export class TokenFile implements TokenAuthenticator {
  /** users by the token's digest, so that lookup timing reveals nothing about the token */
  readonly #users = new Map<string, User>();

  constructor(text: string, fileName = 'token file', log: Log = silentLog) {
    for (const [index, line] of text.split(/\r?\n/).entries()) {
      if (line.trim() === '' || line.trimStart().startsWith('#')) continue;
      const at = `${fileName}, line ${index + 1}`;
      const fields = csvFields(line);
      if (fields === undefined) throw new Error(`${at}: a field that starts with a quote must end with one`);
      const [token = '', name = '', uid, groups = '', ...extra] = fields;
      if (token === '' || name === '' || uid === undefined) {
        throw new Error(`${at}: expected token,user name,user uid[,"group1,group2"]`);
      }
      if (extra.some((field) => field !== '')) {
        log.warn({ at }, 'ignoring extra columns in the token file; write several groups as "group1,group2"');
      }
      if (this.#users.has(sha256(token)))
        log.warn({ at }, 'a token is repeated in the token file; its last line applies');
      const user = {
        name,
        ...(uid !== '' && { uid }),
        groups: groups
          .split(',')
          .map((group) => group.trim())
          .filter((group) => group !== ''),
      };
      this.#users.set(sha256(token), user);
    }
  }

  authenticateToken(token: string): User | undefined {
    return this.#users.get(sha256(token));
  }
}
