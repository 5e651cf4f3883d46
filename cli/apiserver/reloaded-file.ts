import { readFileSync } from 'node:fs';
import { inBackground } from '../../base/clock.ts';
import { yamlText } from '../../base/text/yaml-text.ts';
import type { Log } from '../../base/log.ts';
import { messageOf } from '../../base/user-error.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';

const pollPeriodMs = 5_000;

export interface ReloadedFileOptions<T> {
  /** the flag's name, for errors */
  readonly flag: string;
  readonly path: string;
  readonly parse: (text: string) => T;
  /** throws if `changed` differs from the content at startup in a way that needs a restart */
  readonly checkChange?: (changed: T, initial: T) => void;
  /** reads the file; the default removes a byte order mark and converts line endings to LF */
  readonly read?: (path: string) => string;
  readonly log: Log;
  /** false if the file is read only once */
  readonly reloads?: boolean;
  /** called before changed content takes effect. If it rejects, the old content stays, and the next poll retries */
  readonly admit?: ((text: string) => Promise<void>) | undefined;
}

/**
 * Reloads a file when it changes. If the file is invalid at startup, the constructor throws a UserError. If it becomes
 * invalid later, an error is logged, and the old content stays in use.
 */
export class ReloadedFile<T> {
  readonly #options: ReloadedFileOptions<T>;
  readonly #read: (path: string) => string;
  readonly #initial: T;
  #text: string;
  #value: T;
  /** the changed content that `admit` has not accepted yet, with the message of its last rejection */
  #waiting: { readonly text: string; readonly value: T; obstacle?: string } | undefined;
  #isAdmitting = false;

  constructor(options: ReloadedFileOptions<T>) {
    const { flag, path, parse, read, reloads = true } = options;
    this.#options = options;
    this.#read = read ?? ((file) => yamlText(readFileSync(file)));
    const prefix = `--${flag} ${path}`;
    this.#text = withErrorPrefix(prefix, () => this.#read(path));
    this.#value = withErrorPrefix(prefix, () => parse(this.#text));
    this.#initial = this.#value;
    if (reloads) inBackground(pollPeriodMs, () => this.look());
  }

  get value(): T {
    return this.#value;
  }

  look(): void {
    const { flag, path, parse, checkChange, log } = this.#options;
    try {
      const text = this.#read(path);
      if (text !== this.#text) {
        this.#text = text;
        this.#waiting = undefined;
        const value = parse(text);
        checkChange?.(value, this.#initial);
        this.#waiting = { text, value };
      }
      void this.#applyWaiting();
    } catch (error) {
      log.error(
        { flag, path, error: messageOf(error) },
        'the changed configuration is invalid; keeping the previous one',
      );
    }
  }

  async #applyWaiting(): Promise<void> {
    const { flag, path, admit, log } = this.#options;
    const waiting = this.#waiting;
    if (waiting === undefined || this.#isAdmitting) return;
    this.#isAdmitting = true;
    try {
      if (admit !== undefined) await admit(waiting.text);
      this.#value = waiting.value;
      if (this.#waiting === waiting) this.#waiting = undefined;
      log.info({ flag, path }, 'reloaded the configuration');
    } catch (error) {
      const obstacle = messageOf(error);
      if (obstacle !== waiting.obstacle)
        log.warn({ flag, path, error: obstacle }, 'the changed configuration cannot take effect yet');
      waiting.obstacle = obstacle;
    } finally {
      this.#isAdmitting = false;
    }
  }
}
