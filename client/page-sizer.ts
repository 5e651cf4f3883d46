import { ApiError } from './types.ts';

/** Parsing a page takes several times its size in memory, and blocks the event loop. */
export const pageBytesMax = 4 * 1024 * 1024;
/** The lowest `limit`. Such a page may exceed `pageBytesMax`: objects can be large, and a server may ignore limits. */
const pageItemsMin = 4;

class PageTooLarge extends ApiError {}

/**
 * Keeps the pages of a list small in bytes. The API can only limit the number of objects, and their sizes are unknown
 * in advance, so this class abandons a response that grows too large and asks for fewer objects.
 */
export class PageSizer {
  #items = Infinity;

  /** Reads one page of at most `itemsMax` objects. `request` must pass `onProgress` to the transport. */
  async read<T>(
    itemsMax: number,
    request: (limit: number, onProgress: (bytes: number) => void) => Promise<T>,
  ): Promise<T> {
    const limit = Math.min(itemsMax, this.#items);
    let pageBytes = 0;
    try {
      const page = await request(limit, (bytes) => {
        pageBytes = bytes;
        if (bytes > pageBytesMax && limit > pageItemsMin) throw new PageTooLarge(0, '', 'the page is too large');
      });
      if (pageBytes < pageBytesMax / 4) this.#items = limit * 2;
      return page;
    } catch (error) {
      if (!(error instanceof PageTooLarge)) throw error;
      this.#items = Math.max(pageItemsMin, Math.floor(limit / 8));
      return this.read(itemsMax, request);
    }
  }
}
