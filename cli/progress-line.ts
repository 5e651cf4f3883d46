/** A line at the end of a terminal that is drawn again and again. Other output does not get it. */
export class ProgressLine {
  readonly #stream: NodeJS.WriteStream;

  constructor(stream: NodeJS.WriteStream = process.stdout) {
    this.#stream = stream;
  }

  get isShown(): boolean {
    return this.#stream.isTTY;
  }

  /** Replaces the line. '' removes it. */
  draw(line: string): void {
    if (this.isShown) this.#stream.write(`\r\x1b[2K${line}`);
  }

  /** Prints a line that stays. */
  readonly say = (line: string): void => {
    this.draw('');
    this.#stream.write(`${line}\n`);
  };
}
