import type { User } from '../../api/meta/user.ts';
import type { TokenAuthenticator } from './bearer-authenticator.ts';
import { sha256 } from './sha256.ts';

/** Splits a line of CSV. A field in double quotes can contain commas, and `""` for a quote. */
function csvFields(line: string): string[] {
  const fields: string[] = [];
  for (const match of line.matchAll(/(?:^|,)\s*(?:"((?:[^"]|"")*)"|([^,]*))/g)) {
    fields.push((match[1]?.replaceAll('""', '"') ?? match[2] ?? '').trim());
  }
  return fields;
}

/** Static tokens as in kube-apiserver's `--token-auth-file`, with lines like `token,user,uid,"group1,group2"`. */
export class TokenFile implements TokenAuthenticator {
  /** users by the token's digest, so that lookup timing reveals nothing about the token */
  readonly #users = new Map<string, User>();

  constructor(text: string, fileName = 'token file') {
    for (const [index, line] of text.split(/\r?\n/).entries()) {
      if (line.trim() === '' || line.trimStart().startsWith('#')) continue;
      const [token = '', name = '', uid, groups = ''] = csvFields(line);
      if (token === '' || name === '' || uid === undefined) {
        throw new Error(`${fileName}, line ${index + 1}: expected token,user name,user uid[,"group1,group2"]`);
      }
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
