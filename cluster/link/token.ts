import { UserError } from '../../base/user-error.ts';
import { hostsMax, isCount, isHost, isKey, isPort, list, object, yesOrNo } from './shapes.ts';

/**
 * The content of a token that `kuorum invite` prints. The inviting machine keeps its own record of `isReplica` and
 * `untilMs`, so changing them in a token has no effect.
 */
export interface Token {
  readonly hosts: readonly string[];
  readonly port: number;
  /** the hash of the inviter's public key. The joining machine sends the secret only to a machine with that key */
  readonly key: string;
  readonly secret: string;
  readonly isReplica: boolean;
  readonly untilMs: number;
}

const prefix = 'kuorum1.';
const lengthMax = 8192;

const isToken = object<Token>({
  hosts: list(isHost, hostsMax),
  port: isPort,
  key: isKey,
  secret: isKey,
  isReplica: yesOrNo,
  untilMs: isCount,
});

export const tokenText = ({ hosts, port, key, secret, isReplica, untilMs }: Token): string =>
  prefix + Buffer.from(JSON.stringify([hosts, port, key, secret, isReplica, untilMs])).toString('base64url');

/** Parses a token, or a whole `kuorum join TOKEN` command. Ignores line breaks and quotes that mail or chat added. */
export function parseToken(text: string): Token {
  const bare = text.length > lengthMax ? '' : text.replace(/[\s'"`‘’“”„«»]/g, '').replace(/^(npx)?kuorumjoin/, '');
  try {
    const fields = JSON.parse(Buffer.from(bare.slice(prefix.length), 'base64url').toString()) as unknown[];
    const [hosts, port, key, secret, isReplica, untilMs] = fields;
    const token = { hosts, port, key, secret, isReplica, untilMs };
    if (bare.startsWith(prefix) && isToken(token) && token.hosts.length > 0) return token;
  } catch {
    // the message below covers all errors
  }
  throw new UserError(
    `this token is incomplete or invalid. Copy the line that \`kuorum invite\` prints; its token begins with ${prefix}`,
  );
}

/** The inviter's record of a token. */
export interface Invitation {
  readonly id: string;
  readonly isReplica: boolean;
  readonly untilMs: number;
  /** the key of the machine that used the token. Only that machine may reuse it, to resume an interrupted join */
  readonly usedBy?: string;
  /** true once the `link` process of the joining machine has connected, which shows that the join is complete */
  readonly hasArrived?: boolean;
}
