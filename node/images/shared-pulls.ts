import { ImageError } from './image-error.ts';

/**
 * Lets concurrent callers share a pull. A tag may move after a pull has looked it up, so callers that arrive during a
 * pull wait for it, and then share the next one.
 */
export class SharedPulls<Image> {
  readonly #running = new Map<string, Promise<Image>>();

  async run(key: string, pull: () => Promise<Image>): Promise<Image> {
    const earlier = this.#running.has(key) ? await this.#running.get(key) : undefined;
    try {
      return await this.#running.getOrInsertComputed(key, () => pull().finally(() => this.#running.delete(key)));
    } catch (error) {
      // a registry may limit its rate just after the download
      if (earlier !== undefined && error instanceof ImageError && error.code === 'unavailable') return earlier;
      throw error;
    }
  }
}
