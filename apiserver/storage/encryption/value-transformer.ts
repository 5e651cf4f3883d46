import { messageOf } from '../../../base/message-of.ts';
import { isEncrypted, type ValueCipher } from './value-ciphers.ts';

export interface NamedKey {
  readonly name: string;
  readonly cipher: ValueCipher;
}

/** A provider of an EncryptionConfiguration, with its keys. The first provider's first key encrypts new values. */
export interface Provider {
  /** for example `k8s:enc:aesgcm:v1:`; '' for plain values */
  readonly prefix: string;
  readonly keys: readonly NamedKey[];
  /** the error if none of the provider's keys decrypts a value */
  readonly noKey: string;
}

export interface Opened {
  readonly value: Uint8Array;
  /** the prefix that names the provider and key that encrypted the value, for example `k8s:enc:aesgcm:v1:key1:` */
  readonly form: string;
}

const startsWith = (bytes: Uint8Array, prefix: Buffer): boolean =>
  bytes.length >= prefix.length && prefix.equals(bytes.subarray(0, prefix.length));

interface Reader {
  readonly prefix: Buffer;
  readonly noKey: string;
  readonly keys: readonly { readonly prefix: Buffer; readonly form: string; readonly cipher: ValueCipher }[];
}

/** Encrypts and decrypts the values of a resource. The first provider encrypts, and any provider can decrypt. */
export class ValueTransformer {
  readonly #readers: readonly Reader[];
  readonly #writer: { readonly prefix: Buffer; readonly form: string; readonly cipher: ValueCipher };

  constructor(providers: readonly Provider[]) {
    this.#readers = providers.map(({ prefix, keys, noKey }) => ({
      prefix: Buffer.from(prefix),
      noKey,
      keys: keys.map(({ name, cipher }) => {
        const own = prefix === '' ? '' : `${name}:`;
        return { prefix: Buffer.from(own), form: `${prefix}${own}`, cipher };
      }),
    }));
    const first = this.#readers[0]?.keys[0];
    if (first === undefined) throw new Error('no encryption provider is configured for writing');
    this.#writer = { ...first, prefix: Buffer.from(first.form) };
  }

  /** the prefix that names the provider and key that encrypt new values */
  get form(): string {
    return this.#writer.form;
  }

  seal(value: Uint8Array, at: string): Uint8Array {
    const { prefix, cipher } = this.#writer;
    const sealed = cipher.seal(value, at);
    return prefix.length === 0 ? sealed : Buffer.concat([prefix, sealed]);
  }

  /** Decrypts a value. If no key works, it throws an error that says why each key failed. */
  open(value: Uint8Array, at: string): Opened {
    const problems: string[] = [];
    for (const { prefix, noKey, keys } of this.#readers) {
      if (!startsWith(value, prefix)) continue;
      const inner = value.subarray(prefix.length);
      const named = keys.filter((key) => startsWith(inner, key.prefix));
      if (named.length === 0) problems.push(noKey);
      for (const key of named) {
        try {
          return { value: key.cipher.open(inner.subarray(key.prefix.length), at), form: key.form };
        } catch (error) {
          // do not report failures of the identity provider (empty `form`), because it has no key
          if (key.form !== '') problems.push(messageOf(error));
        }
      }
    }
    const distinct = [...new Set(problems)];
    if (distinct.length > 1) throw new Error(`[${distinct.join(', ')}]`);
    const why = isEncrypted(value)
      ? 'the provider that encrypted the value is not configured'
      : 'the value is not encrypted, and the provider identity is not configured';
    throw new Error(distinct[0] ?? `no matching prefix found: ${why}`);
  }
}
