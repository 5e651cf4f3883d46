import type { Expr, StructField } from './ast.ts';
import { tokenize, type Token } from './lexer.ts';
import { literalOf } from './literals.ts';
import { expandMacro } from './macros.ts';
import { reservedWords } from './reserved-words.ts';
import { noOffset, type Issue, type Source } from './source.ts';
import {
  isLiteral,
  isOneOf,
  RecoverableSyntaxError,
  startsExpression,
  SyntaxAbort,
  TokenStream,
} from './token-stream.ts';

/** cel-go's maximum expression depth. */
const depthMax = 250;
const expressionLengthMax = 100_000;

const primaryStarts = [
  `'[', '{', '(', '.', '-', '!', 'true', 'false', 'null'`,
  'NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER',
].join(', ');
const listStarts = primaryStarts.replace(`'.', '-', '!',`, `'.', ',', '-', '!', '?',`);

const relations: Readonly<Record<string, string>> = {
  '<': '_<_',
  '<=': '_<=_',
  '>': '_>_',
  '>=': '_>=_',
  '==': '_==_',
  '!=': '_!=_',
  in: '@in',
};
const products: Readonly<Record<string, string>> = { '*': '_*_', '/': '_/_', '%': '_%_' };
const sums: Readonly<Record<string, string>> = { '+': '_+_', '-': '_-_' };

/** Returns a field's name. Names in backquotes need not be identifiers. */
const nameIn = ({ kind, text }: Token): string => (kind === 'escaped' ? text.slice(1, -1) : text);

const startsElement = (token: Token): boolean => startsExpression(token) || (token.kind === 'op' && token.text === '?');
const startsField = ({ kind, text }: Token): boolean =>
  kind === 'ident' || kind === 'escaped' || (kind === 'op' && text === '?');

class Parser {
  readonly #tokens: TokenStream;
  readonly #issues: Issue[];
  readonly #hasBindings: boolean;
  #depth = 0;

  constructor(tokens: TokenStream, issues: Issue[], hasBindings: boolean) {
    this.#tokens = tokens;
    this.#issues = issues;
    this.#hasBindings = hasBindings;
  }

  parse(): Expr {
    const expr = this.#expr();
    const rest = this.#tokens.peek();
    if (rest.kind !== 'eof') {
      const isLast = this.#tokens.peek(1).kind === 'eof' && rest.text !== '(' && rest.text !== '{';
      this.#tokens.fail(rest, `${isLast ? 'extraneous' : 'mismatched'} input '${rest.text}' expecting <EOF>`);
    }
    return expr;
  }

  #report(offset: number, message: string): Expr {
    this.#issues.push({ offset, message });
    return { kind: 'literal', offset, value: '<<error>>' };
  }

  #deepen(): void {
    if (++this.#depth <= depthMax) return;
    this.#issues.push({ offset: noOffset, message: 'expression recursion limit exceeded: 250' });
    throw new SyntaxAbort();
  }

  #expr(): Expr {
    this.#deepen();
    const condition = this.#or();
    const question = this.#tokens.maybe('?');
    if (question === undefined) {
      this.#depth--;
      return condition;
    }
    const yes = this.#tokens.within([':'], () => this.#or());
    this.#tokens.expect(':');
    const no = this.#expr();
    this.#depth--;
    return this.#operator(question, '_?_:_', condition, yes, no);
  }

  #or(): Expr {
    return this.#logical('||', '_||_', () => this.#logical('&&', '_&&_', () => this.#relation()));
  }

  #operator(at: Token, name: string, ...args: Expr[]): Expr {
    return { kind: 'call', offset: at.offset, name, target: undefined, args };
  }

  /** Parses a chain of `&&` or `||` into a balanced tree, so that a long chain does not nest deeply. */
  #logical(symbol: string, name: string, next: () => Expr): Expr {
    const terms = [next()];
    const ops: Token[] = [];
    for (let op = this.#tokens.maybe(symbol); op !== undefined; op = this.#tokens.maybe(symbol)) {
      ops.push(op);
      terms.push(next());
    }
    const balance = (low: number, high: number): Expr => {
      if (low > high) return terms[low]!;
      const middle = Math.floor((low + high + 1) / 2);
      return this.#operator(ops[middle]!, name, balance(low, middle - 1), balance(middle + 1, high));
    };
    return balance(0, ops.length - 1);
  }

  #binary(names: Readonly<Record<string, string>>, next: () => Expr): Expr {
    let left = next();
    for (;;) {
      const token = this.#tokens.peek();
      const name = token.kind === 'op' || token.kind === 'in' ? names[token.text] : undefined;
      if (name === undefined) return left;
      this.#tokens.take();
      left = this.#operator(token, name, left, next());
    }
  }

  #relation(): Expr {
    return this.#binary(relations, () => this.#binary(sums, () => this.#binary(products, () => this.#operand())));
  }

  #operand(): Expr {
    return this.#attempt([], () => {
      this.#tokens.ensure(startsExpression, primaryStarts);
      return this.#unary();
    });
  }

  /** Calls `read`. After a syntax error, skips to the next token in `resumes`, so that one pass finds all errors. */
  #attempt(resumes: readonly string[], read: () => Expr): Expr {
    const { offset } = this.#tokens.peek();
    const depth = this.#depth;
    try {
      return read();
    } catch (error) {
      if (!(error instanceof RecoverableSyntaxError)) throw error;
      this.#tokens.recover(resumes);
      this.#depth = depth;
      return { kind: 'literal', offset, value: '<<error>>' };
    }
  }

  #unary(): Expr {
    const first = this.#tokens.peek();
    if (!this.#tokens.is('!') && !this.#tokens.is('-')) return this.#member();
    let count = 0;
    while (this.#tokens.maybe(first.text) !== undefined) count++;
    const next = this.#tokens.peek();
    if (first.text === '!' && !startsExpression(next)) {
      this.#tokens.fail(next, `extraneous input '${next.text}' expecting {${primaryStarts}}`);
    }
    // A single minus is part of the literal, because the smallest int64 would overflow without its sign.
    if (first.text === '-' && count === 1 && (next.kind === 'int' || next.kind === 'double')) {
      return this.#postfix(this.#literal(this.#tokens.take(), first));
    }
    const operand = this.#member();
    return count % 2 === 0 ? operand : this.#operator(first, first.text === '!' ? '!_' : '-_', operand);
  }

  #member(): Expr {
    return this.#postfix(this.#attempt(['.', '['], () => this.#primary()));
  }

  #postfix(start: Expr): Expr {
    let expr = start;
    const depth = this.#depth;
    for (;;) {
      const dot = this.#tokens.maybe('.');
      if (dot !== undefined) {
        this.#deepen();
        expr = this.#selection(expr, dot);
        continue;
      }
      const bracket = this.#tokens.maybe('[');
      if (bracket === undefined) break;
      this.#tokens.ensure(startsElement, primaryStarts.replace(`'!',`, `'!', '?',`));
      const optional = this.#tokens.maybe('?') !== undefined;
      const index = this.#tokens.within([']'], () => this.#expr());
      this.#tokens.expect(']');
      expr = this.#operator(bracket, optional ? '_[?_]' : '_[_]', expr, index);
    }
    this.#depth = depth;
    return expr;
  }

  #selection(operand: Expr, dot: Token): Expr {
    const optional = this.#tokens.maybe('?') !== undefined;
    const token = this.#tokens.peek();
    const isName = token.kind === 'ident' || token.kind === 'escaped';
    if (!isName && (optional || ['true', 'false', 'null'].includes(token.kind))) {
      const expected = optional ? '{IDENTIFIER, ESC_IDENTIFIER}' : 'IDENTIFIER';
      this.#tokens.fail(token, `mismatched input '${token.text}' expecting ${expected}`);
    }
    if (!isName) this.#tokens.failFrom(dot);
    this.#tokens.take();
    if (optional) {
      const field: Expr = { kind: 'literal', offset: token.offset, value: nameIn(token) };
      return this.#operator(dot, '_?._', operand, field);
    }
    const open = token.kind === 'ident' ? this.#tokens.maybe('(') : undefined;
    if (open === undefined)
      return { kind: 'select', offset: dot.offset, operand, field: nameIn(token), testOnly: false };
    return this.#call(open, token.text, operand);
  }

  #call(open: Token, name: string, target: Expr | undefined): Expr {
    const args: Expr[] = [];
    this.#tokens.ensure(
      (token) => isOneOf(token, [')']) || startsExpression(token),
      primaryStarts.replace(`'('`, `'(', ')'`),
    );
    if (!this.#tokens.is(')')) {
      do args.push(this.#tokens.within([',', ')'], () => this.#expr()));
      while (this.#tokens.maybe(',') !== undefined);
    }
    this.#tokens.expect(')');
    const call = { kind: 'call', offset: open.offset, name, target, args } as const;
    const expanded = expandMacro(call, this.#hasBindings);
    if (expanded === undefined) return call;
    return 'error' in expanded ? this.#report(expanded.offset, expanded.error) : expanded.expr;
  }

  #primary(): Expr {
    const token = this.#tokens.peek();
    if (isLiteral(token)) return this.#literal(this.#tokens.take(), undefined);
    if (token.kind === 'ident') return this.#named(undefined);
    switch (token.kind === 'op' ? token.text : '') {
      case '.':
        this.#tokens.take();
        if (this.#tokens.peek().kind === 'ident') return this.#named(token);
        return this.#tokens.failFrom(token);
      case '(': {
        this.#tokens.take();
        const inner = this.#tokens.within([')'], () => this.#expr());
        this.#tokens.expect(')');
        return inner;
      }
      case '[':
        return this.#list(this.#tokens.take());
      case '{':
        return this.#map(this.#tokens.take());
      default:
        return this.#tokens.fail(token, `mismatched input '${token.text}' expecting {${primaryStarts}}`);
    }
  }

  #literal(token: Token, minus: Token | undefined): Expr {
    const offset = minus?.offset ?? token.offset;
    const literal = literalOf(token, minus !== undefined);
    return 'error' in literal ? this.#report(offset, literal.error) : { kind: 'literal', offset, value: literal.value };
  }

  /** An identifier, a call, or a message: `a.b.C{field: value}`. */
  #named(leadingDot: Token | undefined): Expr {
    const struct = this.#maybeStruct(leadingDot);
    if (struct !== undefined) return struct;
    const token = this.#tokens.take();
    const open = this.#tokens.maybe('(');
    const name = `${leadingDot === undefined ? '' : '.'}${token.text}`;
    if (reservedWords.has(token.text)) {
      if (open !== undefined) this.#call(open, name, undefined);
      return this.#report((leadingDot ?? token).offset, `reserved identifier: ${token.text}`);
    }
    if (open !== undefined) return this.#call(open, name, undefined);
    return { kind: 'ident', offset: token.offset, name };
  }

  #maybeStruct(leadingDot: Token | undefined): Expr | undefined {
    let ahead = 0;
    const names: string[] = [];
    while (this.#tokens.peek(ahead).kind === 'ident') {
      names.push(this.#tokens.peek(ahead++).text);
      if (!this.#tokens.is('.', ahead)) break;
      ahead++;
    }
    if (!this.#tokens.is('{', ahead) || this.#tokens.peek(ahead - 1).kind !== 'ident') return undefined;
    this.#tokens.skip(ahead);
    const open = this.#tokens.take();
    const fields: StructField[] = [];
    this.#entries('}', startsField, `'}', ',', '?', IDENTIFIER, ESC_IDENTIFIER`, () => {
      const optional = this.#tokens.maybe('?') !== undefined;
      const name = this.#tokens.take();
      const colon = this.#tokens.expect(':');
      const value = this.#tokens.within([',', '}'], () => this.#expr());
      fields.push({ offset: colon.offset, name: nameIn(name), value, optional });
    });
    const typeName = `${leadingDot === undefined ? '' : '.'}${names.join('.')}`;
    return { kind: 'struct', offset: open.offset, typeName, fields };
  }

  /** Reads the items between brackets, separated by commas; a trailing comma is allowed. */
  #entries(close: string, starts: (token: Token) => boolean, expected: string, read: () => void): void {
    const ends = (token: Token): boolean => isOneOf(token, [close, ',']);
    this.#tokens.ensure((token) => ends(token) || starts(token), expected);
    while (starts(this.#tokens.peek())) {
      read();
      if (!this.#tokens.is(',') || !starts(this.#tokens.peek(1))) break;
      this.#tokens.take();
    }
    this.#tokens.ensure(ends, `'${close}', ','`);
    this.#tokens.maybe(',');
    this.#tokens.expect(close);
  }

  #list(open: Token): Expr {
    const elements: { value: Expr; optional: boolean }[] = [];
    this.#entries(']', startsElement, listStarts.replace(`'{', '('`, `']', '{', '('`), () => {
      const optional = this.#tokens.maybe('?') !== undefined;
      elements.push({ value: this.#tokens.within([',', ']'], () => this.#expr()), optional });
    });
    return { kind: 'list', offset: open.offset, elements };
  }

  #map(open: Token): Expr {
    const entries: { key: Expr; value: Expr; optional: boolean }[] = [];
    this.#entries('}', startsElement, listStarts.replace(`'{', '('`, `'{', '}', '('`), () => {
      const optional = this.#tokens.maybe('?') !== undefined;
      const key = this.#tokens.within([':'], () => this.#expr());
      this.#tokens.expect(':');
      entries.push({ key, value: this.#tokens.within([',', '}'], () => this.#expr()), optional });
    });
    return { kind: 'map', offset: open.offset, entries };
  }
}

/** Returns the syntax tree with its macros expanded. On errors, adds them to `issues` and returns undefined. */
export const parse = (source: Source, issues: Issue[], hasBindings = false): Expr | undefined => {
  if (source.points.length > expressionLengthMax) {
    const message = `expression code point size exceeds limit: size: ${source.points.length}, limit ${expressionLengthMax}`;
    issues.push({ offset: noOffset, message });
    return undefined;
  }
  const tokens = tokenize(source, issues);
  try {
    const expr = new Parser(new TokenStream(source, tokens, issues), issues, hasBindings).parse();
    return issues.length > 0 ? undefined : expr;
  } catch (error) {
    if (error instanceof SyntaxAbort || error instanceof RecoverableSyntaxError) return undefined;
    throw error;
  }
};
