import { escapedPath } from '../../../base/http/escaped-path.ts';
import { percentDecoded } from '../../../base/http/percent-decoded.ts';
import { isRequestUri } from '../../meta/request-uri.ts';
import type { Library } from '../environment.ts';
import { EvaluationError } from '../errors.ts';
import { opaqueType } from '../types.ts';
import { ArrayList, CelOpaque, EntryMap, type CelValue } from '../values.ts';
import { traversal } from './costs.ts';

const urlType = opaqueType('kubernetes.URL');

interface Parts {
  readonly scheme: string;
  /** the host with its port */
  readonly host: string;
  readonly path: string;
  readonly query: string;
}

class UrlValue extends CelOpaque {
  readonly type = urlType;
  readonly text: string;
  readonly parts: Parts;

  constructor(text: string, parts: Parts) {
    super();
    this.text = text;
    this.parts = parts;
  }
  equals(other: CelOpaque): boolean {
    return other instanceof UrlValue && this.text === other.text;
  }
}

/** Splits a valid URL, and drops its fragment. */
const split = (text: string): Parts => {
  const [, scheme = '', authority = '', path = '', query = ''] =
    /^(?:([a-z][a-z\d+.-]*):)?(?:\/\/([^/?]*))?([^?#]*)(?:\?([^#]*))?/i.exec(text) ?? [];
  const isOpaque = scheme !== '' && !path.startsWith('/'); // such as `mailto:a@b`
  return { scheme: scheme.toLowerCase(), host: authority.replace(/^.*@/, ''), path: isOpaque ? '' : path, query };
};

const parse = (text: string): UrlValue => {
  if (!isRequestUri(text)) {
    const why = text === '' ? 'empty url' : 'invalid URI for request';
    throw new EvaluationError(`URL parse error during conversion from string: parse ${JSON.stringify(text)}: ${why}`);
  }
  return new UrlValue(text, split(text));
};

const partsOf = (value: CelValue): Parts => (value as UrlValue).parts;

const hostname = (host: string): string =>
  host.startsWith('[') ? host.slice(1, host.indexOf(']')) : host.replace(/:\d*$/, '');
const port = (host: string): string => /:(\d*)$/.exec(host.replace(/^\[[^\]]*\]/, ''))?.[1] ?? '';

/** Decodes percent-escapes. Bytes that are not UTF-8 become U+FFFD. */
const decode = (text: string): string =>
  text.replaceAll(/(?:%[\da-f]{2})+/gi, (run) => Buffer.from(run.replaceAll('%', ''), 'hex').toString());

/** Returns the original path if it is validly escaped; otherwise escapes it like Go. */
const escapePath = (path: string): string =>
  /[^A-Za-z0-9\-._~$&+,/:;=@!'()*[\]%]/u.test(path) ? escapedPath(percentDecoded(path)) : path;

const queryOf = (query: string): EntryMap => {
  const values = new Map<string, string[]>();
  for (const pair of query.replaceAll('+', ' ').split('&')) {
    if (pair === '' || /;|%(?![\da-f]{2})/i.test(pair)) continue;
    const [key = '', ...rest] = pair.split('=');
    values.getOrInsert(decode(key), []).push(decode(rest.join('=')));
  }
  return EntryMap.of(Array.from(values, ([key, list]) => [key, new ArrayList(list)] as const));
};

/** Kubernetes' CEL functions for URLs, as in `url("https://host:80/path?a=b").getHost()`. */
export const urls: Library = {
  types: [urlType],
  functions: [
    ['url(string): kubernetes.URL', (text) => parse(text as string), traversal()],
    ['isURL(string): bool', (text) => isRequestUri(text as string)],
    ['kubernetes.URL.getScheme(): string', (url) => partsOf(url).scheme],
    ['kubernetes.URL.getHost(): string', (url) => partsOf(url).host],
    ['kubernetes.URL.getHostname(): string', (url) => hostname(partsOf(url).host)],
    ['kubernetes.URL.getPort(): string', (url) => port(partsOf(url).host)],
    ['kubernetes.URL.getEscapedPath(): string', (url) => escapePath(partsOf(url).path)],
    ['kubernetes.URL.getQuery(): map<string, list<string>>', (url) => queryOf(partsOf(url).query)],
  ],
};
