const wordRest = /[-+.0-9A-Za-z]*/y;

/** Returns the index of the closing quote of the string that begins at `start`. */
export function stringEnd(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); ; end = text.indexOf('"', end + 1)) {
    let slashes = 0;
    while (text[end - 1 - slashes] === '\\') slashes++;
    if (slashes % 2 === 0) return end;
  }
}

/** Reads the tokens of a JSON value. It checks nothing, so the value must be valid (see json-splitter.ts). */
export class JsonCursor {
  readonly text: string;
  pos = 0;

  constructor(text: string) {
    this.text = text;
  }

  /** the first character of the next token */
  peek(): string {
    for (;;) {
      const char = this.text[this.pos] ?? '';
      if (char !== ' ' && char !== '\t' && char !== '\n' && char !== '\r') return char;
      this.pos++;
    }
  }

  /** Consumes the character if it comes next. */
  take(char: string): boolean {
    if (this.peek() !== char) return false;
    this.pos++;
    return true;
  }

  /** Returns the next token unchanged: a string with its quotes, a number, a word, or one of `{[]}:,`. */
  token(): string {
    const first = this.peek();
    const start = this.pos;
    if (first === '"') this.pos = stringEnd(this.text, start) + 1;
    else if ('{[]}:,'.includes(first)) this.pos++;
    else {
      wordRest.lastIndex = start;
      wordRest.test(this.text);
      this.pos = wordRest.lastIndex;
    }
    return this.text.slice(start, this.pos);
  }

  /** Skips the next value, including everything nested in it. */
  skip(): void {
    let depth = 0;
    do {
      const token = this.token();
      if (token === '{' || token === '[') depth++;
      else if (token === '}' || token === ']') depth--;
    } while (depth > 0);
  }

  /** Returns the line and column of a position, such as `line 2:7`. */
  placeOf(pos: number): string {
    const before = this.text.slice(0, pos);
    const lineStart = before.lastIndexOf('\n') + 1;
    const line = before.split('\n').length;
    return `line ${line}:${Array.from(before.slice(lineStart)).length + 1}`;
  }
}
