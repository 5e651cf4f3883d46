import { questionEnd } from './dns-message.ts';

/** The maximum size of all cached queries and answers: about 10,000 usual ones, or 30 of the largest. */
const bytesMax = 2 * 1024 * 1024;
/** The size of a record whose name is a compression pointer, by record type (A and AAAA). */
const recordBytes: Readonly<Record<number, number>> = { 1: 16, 28: 28 };

/**
 * Moves the first address to the end, because most clients take the first address.
 * CoreDNS shuffles addresses for the same reason.
 */
function rotate(answer: Buffer): void {
  const count = answer.readUInt16BE(6);
  const start = count > 1 ? questionEnd(answer) : undefined;
  const bytes = start && answer[start] === 0xc0 && recordBytes[answer.readUInt16BE(start - 4)];
  if (!start || !bytes) return;
  const first = Buffer.from(answer.subarray(start, start + bytes));
  answer.copyWithin(start, start + bytes, start + count * bytes);
  first.copy(answer, start + (count - 1) * bytes);
}

/** Caches DNS answers for names in the cluster until a Service or an endpoint changes. */
export class AnswerCache {
  readonly #answers = new Map<string, Buffer>();
  #revision = 0;
  #bytes = 0;

  /**
   * Returns the cached answer to the same question, with this query's id. `revision` grows with each change of a
   * Service or an endpoint, and answers that were cached at an earlier revision are not used.
   */
  find(query: Buffer, revision: number): Buffer | undefined {
    if (revision !== this.#revision) return undefined;
    const known = this.#answers.get(query.toString('latin1', 2));
    if (known === undefined) return undefined;
    rotate(known);
    const answer = Buffer.from(known);
    answer[0] = query[0] ?? 0;
    answer[1] = query[1] ?? 0;
    return answer;
  }

  keep(query: Buffer, revision: number, answer: Buffer): void {
    if (revision !== this.#revision || this.#bytes >= bytesMax) {
      this.#answers.clear();
      this.#bytes = 0;
    }
    this.#bytes += query.length + answer.length;
    this.#revision = revision;
    this.#answers.set(query.toString('latin1', 2), Buffer.from(answer));
  }
}
