import type * as Library from 'bcrypt';
import { AuthError } from '../../auth/types.ts';
import { etcdError } from '../state-machine/errors.ts';

/** Hashes passwords and compares them with hashes. */
export interface PasswordHasher {
  hash(password: string, cost: number): Promise<Uint8Array>;
  matches(password: string, hash: Uint8Array): Promise<boolean>;
}

/** The cost of hashing a password: 2^cost rounds. */
export const bcryptCost = { min: 4, max: 31, default: 10 } as const;
const passwordBytesMax = 72;

/** how many hashes may run at once: each blocks a libuv thread for tens of ms, and disk writes need those threads */
const workingMax = 2;
const waitingMax = 1024;

/** Loaded on demand, because most members never see a password. */
const bcrypt = async (): Promise<typeof Library.default> => (await import('bcrypt')).default;

const systemHasher: PasswordHasher = {
  hash: async (password, cost) => Buffer.from(await (await bcrypt()).hash(password, cost)),
  // htpasswd and PHP write `$2y$` for the algorithm that the library knows only as `$2b$`
  matches: async (password, hash) =>
    (await bcrypt()).compare(password, Buffer.from(hash).toString('latin1').replace(/^\$2y/, '$$2b')),
};

/** Hashes with bcrypt, a few passwords at a time. */
export class Passwords {
  readonly #cost: number;
  readonly #hasher: PasswordHasher;
  #working = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(cost: number, hasher: PasswordHasher = systemHasher) {
    this.#cost = cost;
    this.#hasher = hasher;
  }

  hash(password: string): Promise<Uint8Array> {
    if (Buffer.byteLength(password) > passwordBytesMax) return Promise.reject(etcdError('password-too-long'));
    return this.#inTurn(() => this.#hasher.hash(password, this.#cost));
  }

  async check(password: string, hash: Uint8Array): Promise<void> {
    if (!(await this.#inTurn(() => this.#hasher.matches(password, hash)))) throw new AuthError('auth-failed');
  }

  async #inTurn<T>(work: () => Promise<T>): Promise<T> {
    if (this.#working >= workingMax) {
      if (this.#waiting.length >= waitingMax) throw etcdError('too-many-requests');
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    } else this.#working++;
    try {
      return await work();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#working--;
      else next();
    }
  }
}
