/**
 * A progress line that is redrawn in place at the bottom of a terminal. It is omitted if the stream is not a terminal.
 */
export class ProgressLine {
  readonly #stream: NodeJS.WriteStream;

  constructor(stream: NodeJS.WriteStream = process.stdout) {
    this.#stream = stream;
  }

  get isShown(): boolean {
    return this.#stream.isTTY;
  }

  /** Replaces the line. '' removes it. The terminal must not wrap it, because only one row is cleared. */
  draw(line: string): void {
    if (this.isShown) this.#stream.write(`\r\x1b[2K${line && `\x1b[?7l${line}\x1b[?7h`}`);
  }

  /** Prints a permanent line. */
  readonly say = (line: string): void => {
    this.draw('');
    this.#stream.write(`${line}\n`);
  };
}
