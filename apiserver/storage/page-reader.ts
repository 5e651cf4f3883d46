import type { EtcdClient, RangeRequest, RangeResponse } from './etcd-client.ts';

/**
 * The number of keys in the first page. It is low enough that the page fits into memory even with the largest objects.
 */
const firstPageKeys = 64;
const keysMax = 2_000;
const wantedBytes = 8 * 1024 * 1024;
const growth = 8;

/**
 * Reads pages of about 8 MB. etcd limits a page only by its number of keys, so the reader adjusts the next request's
 * key limit to the byte size of the last page.
 */
export class PageReader {
  readonly #client: EtcdClient;
  #keys = firstPageKeys;

  constructor(client: EtcdClient) {
    this.#client = client;
  }

  /** May return fewer keys than `request.limit`, even if more keys follow. */
  async read(request: RangeRequest): Promise<RangeResponse> {
    const limit = Math.min(request.limit || keysMax, this.#keys);
    try {
      const page = await this.#client.range({ ...request, limit });
      const bytes = page.kvs.reduce((sum, { value }) => sum + value.length, 0);
      const fitting = Math.ceil((page.kvs.length * wantedBytes) / bytes);
      if (bytes > 0) this.#keys = Math.min(fitting, this.#keys * growth, keysMax);
      return page;
    } catch (error) {
      // the request may have failed because the page was too large, so ask for fewer keys next time
      this.#keys = Math.ceil(this.#keys / growth);
      throw error;
    }
  }
}
