import { createHash, type Hash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { open, rm, type FileHandle } from 'node:fs/promises';
import { messageOf } from '../../../base/message-of.ts';
import { sleep } from '../../../base/clock.ts';
import { ImageError } from '../image-error.ts';
import type { Descriptor } from '../manifest.ts';
import type { RegistryClient } from './registry-client.ts';

/** A download gives up after this many consecutive attempts that fail without making progress. */
const failuresMax = 5;
const pauseMs = 200;

/** A partly downloaded blob, and a running hash of its bytes. */
class Partial {
  readonly #path: string;
  readonly #file: FileHandle;
  #hash: Hash = createHash('sha256');
  bytes = 0;
  readonly #onBytes: (bytes: number) => void;

  constructor(path: string, file: FileHandle, onBytes: (bytes: number) => void) {
    this.#path = path;
    this.#file = file;
    this.#onBytes = onBytes;
  }

  /** Keeps the bytes that an earlier download of the same blob has left in the file. */
  async resume(bytesMax: number): Promise<void> {
    const { size } = await this.#file.stat();
    if (size > bytesMax) return this.restart();
    if (size === 0) return;
    for await (const chunk of createReadStream(this.#path) as AsyncIterable<Buffer>) this.#hash.update(chunk);
    this.bytes = size;
    this.#onBytes(size);
  }

  async append(chunk: Buffer): Promise<void> {
    await this.#file.appendFile(chunk);
    this.#hash.update(chunk);
    this.bytes += chunk.length;
    this.#onBytes(chunk.length);
  }

  async restart(): Promise<void> {
    await this.#file.truncate(0);
    this.#hash = createHash('sha256');
    this.#onBytes(-this.bytes);
    this.bytes = 0;
  }

  digest(): string {
    return `sha256:${this.#hash.copy().digest('hex')}`;
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  async discard(): Promise<void> {
    await rm(this.#path, { force: true });
  }
}

/** Appends the body of one response to the file. Throws `unavailable` if the connection breaks. */
async function receive(client: RegistryClient, { digest, size }: Descriptor, partial: Partial): Promise<void> {
  const answer = await client.blob(digest, partial.bytes);
  try {
    const start = /^bytes (\d+)-/.exec(String(answer.headers['content-range'] ?? ''))?.[1];
    if (answer.statusCode !== 206 || Number(start) !== partial.bytes) await partial.restart();
    if (answer.statusCode === 416 || (answer.statusCode === 206 && Number(start) !== partial.bytes)) {
      await answer.body.dump();
      return;
    }
    const chunks = (answer.body as AsyncIterable<Buffer>)[Symbol.asyncIterator]();
    for (;;) {
      const next = await chunks.next().catch((error: unknown) => {
        throw new ImageError('unavailable', `the download of ${digest} broke off: ${messageOf(error)}`, {
          cause: error,
        });
      });
      if (next.done === true) return;
      if (partial.bytes + next.value.length > size) {
        throw new ImageError('invalid', `the registry sends more than the ${size} bytes of ${digest}`);
      }
      await partial.append(next.value);
    }
  } catch (error) {
    // an unread body would keep its connection open
    answer.body.on('error', () => {}).destroy();
    throw error;
  }
}

/**
 * Downloads a blob to a file, and checks its digest. If the file has the start of the blob, it resumes from there.
 * `onBytes` gets the size already on disk, then each change in size. A restart makes that change negative.
 */
export async function download(
  client: RegistryClient,
  blob: Descriptor,
  path: string,
  onBytes: (bytes: number) => void,
): Promise<void> {
  const partial = new Partial(path, await open(path, 'a+'), onBytes);
  let isRepeated = false;
  let furthestBytes = 0;
  try {
    await partial.resume(blob.size);
    let isUninterrupted = partial.bytes === 0;
    for (let failures = 0; ;) {
      furthestBytes = Math.max(furthestBytes, partial.bytes);
      let failure: unknown = new ImageError('unavailable', `the download of ${blob.digest} ended early`);
      if (partial.bytes < blob.size) {
        await receive(client, blob, partial).catch((error: unknown) => {
          if (!(error instanceof ImageError) || error.code !== 'unavailable') throw error;
          failure = error;
        });
      }
      if (partial.bytes === blob.size) {
        if (partial.digest() === blob.digest) return;
        // if the download was resumed, its earlier part may be damaged, so retry once from the start
        if (isUninterrupted || isRepeated)
          throw new ImageError('invalid', `the registry returned content that does not match ${blob.digest}`);
        await partial.restart();
        isRepeated = true;
        furthestBytes = 0;
        continue;
      }
      isUninterrupted = false;
      failures = partial.bytes > furthestBytes ? 0 : failures + 1;
      if (failures >= failuresMax) throw failure;
      await sleep(pauseMs * failures);
    }
  } catch (error) {
    // after a temporary failure, keep the partial file to resume later. After any other failure it is useless
    if (!(error instanceof ImageError) || error.code !== 'unavailable') await partial.discard();
    throw error;
  } finally {
    await partial.close();
  }
}
