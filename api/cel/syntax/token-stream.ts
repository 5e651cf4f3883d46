import type { Token, TokenKind } from './lexer.ts';
import type { Issue, Source } from './source.ts';

/** Thrown to abandon an invalid subexpression. Its syntax error has already been recorded. */
export class RecoverableSyntaxError extends Error {}
/** Thrown to stop parsing: the expression is too deep, or has too many errors. */
export class SyntaxAbort extends Error {}

/** cel-go's limit */
const recoveriesMax = 30;

const literalKinds: ReadonlySet<TokenKind> = new Set([
  'int',
  'uint',
  'double',
  'string',
  'bytes',
  'true',
  'false',
  'null',
] as const);

export const isLiteral = ({ kind }: Token): boolean => literalKinds.has(kind);

/** True if an expression can start with the token. */
export const startsExpression = (token: Token): boolean =>
  isLiteral(token) || token.kind === 'ident' || (token.kind === 'op' && '[{(.-!'.includes(token.text));

const binary: readonly string[] = '< <= > >= == != in + - * / % && || ?'.split(' ');

export const isOneOf = ({ kind, text }: Token, texts: readonly string[]): boolean =>
  (kind === 'op' || kind === 'in' || kind === 'eof') && texts.includes(text);

/**
 * The tokens of an expression, with error recovery. Like ANTLR, it recovers by skipping a surplus token, assuming a
 * missing one, or else skipping the current subexpression. So each error is reported once.
 *
 *     f(1 2)       extraneous input '2' expecting ')'
 *     f(1          missing ')' at '<EOF>'
 *     f(1 2, 3)    mismatched input '2' expecting ')'
 */
export class TokenStream {
  readonly #source: Source;
  readonly #tokens: readonly Token[];
  readonly #issues: Issue[];
  #index = 0;
  /** for each nested expression that is being parsed, the tokens that may follow it; the innermost is last */
  #followers: readonly (readonly string[])[] = [['<EOF>']];
  #recoveries = 0;
  /** true from an error until the next matching token; further errors are not reported meanwhile */
  #isRecovering = false;

  constructor(source: Source, tokens: readonly Token[], issues: Issue[]) {
    this.#source = source;
    this.#tokens = tokens;
    this.#issues = issues;
  }

  peek(ahead = 0): Token {
    return this.#tokens[Math.min(this.#index + ahead, this.#tokens.length - 1)]!;
  }

  is(text: string, ahead = 0): boolean {
    return isOneOf(this.peek(ahead), [text]);
  }

  take(): Token {
    this.#isRecovering = false;
    return this.#tokens[this.#index++]!;
  }

  maybe(text: string): Token | undefined {
    return this.is(text) ? this.take() : undefined;
  }

  skip(count: number): void {
    this.#index += count;
  }

  #reportError({ offset }: Token, message: string): void {
    if (!this.#isRecovering) this.#issues.push({ offset, message: `Syntax error: ${message}` });
    this.#isRecovering = true;
  }

  fail(token: Token, message: string): never {
    this.#reportError(token, message);
    throw new RecoverableSyntaxError();
  }

  /**
   * Reports the source text from `first` through the next unread token as invalid. As in ANTLR, the message omits
   * characters that the lexer skipped.
   */
  failFrom(first: Token): never {
    let text = '';
    let end = first.offset;
    for (const token of this.#tokens.slice(this.#tokens.indexOf(first), this.#index + 1)) {
      text += this.#source.points.slice(end, token.offset).join('').replaceAll(/\S/g, '');
      if (token.kind !== 'eof') text += token.text;
      end = token.offset + Array.from(token.text).length;
    }
    return this.fail(this.peek(), `no viable alternative at input '${text}'`);
  }

  #countRecovery(): void {
    if (++this.#recoveries <= recoveriesMax) return;
    const message = `Syntax error: error recovery attempt limit exceeded: ${recoveriesMax}`;
    this.#issues.push({ offset: this.peek().offset, message });
    throw new SyntaxAbort();
  }

  expect(text: string): Token {
    const token = this.peek();
    if (this.is(text)) return this.take();
    this.#countRecovery();
    if (this.is(text, 1)) return this.#skipExtraneous(`'${text}'`);
    const follows =
      text === ':' ? startsExpression(token) : isOneOf(token, binary) || isOneOf(token, this.#followers.at(-1)!);
    if (!follows) this.fail(token, `mismatched input '${token.text}' expecting '${text}'`);
    this.#reportError(token, `missing '${text}' at '${token.text}'`);
    return token;
  }

  #skipExtraneous(expected: string): Token {
    this.#reportError(this.peek(), `extraneous input '${this.peek().text}' expecting ${expected}`);
    this.#index++;
    return this.take();
  }

  /** Ensures that the next token satisfies `fits`. `expected` is the text for the error. */
  ensure(fits: (token: Token) => boolean, expected: string): void {
    const token = this.peek();
    if (fits(token)) return;
    if (token.kind === 'eof' || !fits(this.peek(1)))
      this.fail(token, `mismatched input '${token.text}' expecting {${expected}}`);
    this.#reportError(token, `extraneous input '${token.text}' expecting {${expected}}`);
    this.#index++;
    this.#isRecovering = false;
  }

  /** Parses a subexpression with `read`. The token after it must be an operator or one of `followers`. */
  within<T>(followers: readonly string[], read: () => T): T {
    const outer = this.#followers;
    this.#followers = [...outer, followers];
    try {
      return read();
    } finally {
      this.#followers = outer;
    }
  }

  /** Skips to the next token that is in `own` or that can continue an outer expression. */
  recover(own: readonly string[]): void {
    this.#countRecovery();
    const resumes = [...own, ...binary, ...this.#followers.flat()];
    while (!isOneOf(this.peek(), resumes)) this.#index++;
  }
}
