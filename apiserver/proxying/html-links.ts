/** Rewrites links in HTML pages for a proxy. This must run in linear time, because a pod may send a hostile page. */
import { lookupTable } from '../../base/lookup-table.ts';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';

const unzip = promisify(gunzip);
const zip = promisify(gzip);
/** larger pages pass unchanged */
export const pageBytesMax = 4 * 1024 * 1024;

/** The attributes that hold URLs, for each element: https://www.w3.org/TR/html4/index/attributes.html */
const linked = lookupTable<readonly string[]>({
  a: ['href'],
  applet: ['codebase'],
  area: ['href'],
  audio: ['src'],
  base: ['href'],
  blockquote: ['cite'],
  body: ['background'],
  button: ['formaction'],
  command: ['icon'],
  del: ['cite'],
  embed: ['src'],
  form: ['action'],
  frame: ['longdesc', 'src'],
  head: ['profile'],
  html: ['manifest'],
  iframe: ['longdesc', 'src'],
  img: ['longdesc', 'src', 'usemap'],
  input: ['src', 'usemap', 'formaction'],
  ins: ['cite'],
  link: ['href'],
  object: ['classid', 'codebase', 'data', 'usemap'],
  q: ['cite'],
  script: ['src'],
  source: ['src'],
  video: ['poster', 'src'],
});
/** elements whose content is raw text, not markup */
const rawText: ReadonlySet<string> = new Set(['script', 'style', 'textarea', 'title', 'xmp', 'iframe', 'noframes']);

/** Returns the end of the tag at `from`, ignoring `>` in quotes; -1 if it has no end. */
function tagEnd(html: string, from: number): number {
  // a quote starts a value only after `=`
  const next = />|=\s*(["'])/g;
  next.lastIndex = from;
  for (let found = next.exec(html); found !== null; found = next.exec(html)) {
    if (found[1] === undefined) return next.lastIndex;
    next.lastIndex = html.indexOf(found[1], next.lastIndex) + 1;
    if (next.lastIndex === 0) return -1;
  }
  return -1;
}

/** Replaces the URLs in a tag such as `<a href="/x">` by the results of `rewrite`. */
function rewriteTag(tag: string, attributes: readonly string[], rewrite: (url: string) => string): string {
  const attribute = /([\s/]*)([^\s/=>]+)(?:(\s*=\s*)("[^"]*"|'[^']*'|[^\s>]+))?/y;
  attribute.lastIndex = 1;
  attribute.exec(tag); // skips the element's name
  let out = '';
  let done = 0;
  for (let at = attribute.lastIndex; ; at = attribute.lastIndex) {
    const found = attribute.exec(tag);
    if (found === null) return out + tag.slice(done);
    const [, space = '', name = '', equals, value] = found;
    if (equals === undefined || value === undefined || !attributes.includes(name.toLowerCase())) continue;
    const quote = /^["']/.exec(value)?.[0] ?? '';
    const start = at + space.length + name.length + equals.length + quote.length;
    const url = value.slice(quote.length, value.length - quote.length);
    out += tag.slice(done, start) + rewrite(url);
    done = start + url.length;
  }
}

export function rewriteLinks(html: string, rewrite: (url: string) => string): string {
  const lower = html.toLowerCase();
  let out = '';
  let done = 0;
  for (let at = html.indexOf('<'); at >= 0; at = html.indexOf('<', at)) {
    if (html.startsWith('<!--', at)) {
      at = html.indexOf('-->', at + 4);
      if (at < 0) break;
      continue;
    }
    const name = /[a-z][^\s/>]{0,15}/y;
    name.lastIndex = at + 1;
    const element = name.exec(lower)?.[0];
    if (element === undefined) {
      at++;
      continue;
    }
    const end = tagEnd(html, at);
    if (end < 0) break;
    const attributes = linked[element];
    if (attributes !== undefined) {
      out += html.slice(done, at) + rewriteTag(html.slice(at, end), attributes, rewrite);
      done = end;
    }
    at = rawText.has(element) ? lower.indexOf(`</${element}`, end) : end;
    if (at < 0) break;
  }
  return out + html.slice(done);
}

/** Rewrites the links of a page. A page passes unchanged if it is too large or cannot be unzipped. */
export async function* rewritePage(
  body: AsyncIterable<Uint8Array>,
  isZipped: boolean,
  rewrite: (url: string) => string,
): AsyncGenerator<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    if (bytes > pageBytesMax) {
      yield chunk;
      continue;
    }
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > pageBytesMax) yield Buffer.concat(chunks);
  }
  if (bytes > pageBytesMax) return;
  const page = Buffer.concat(chunks);
  const plain = isZipped ? await unzip(page, { maxOutputLength: pageBytesMax }).catch(() => undefined) : page;
  if (plain === undefined) {
    yield page;
    return;
  }
  const rewritten = Buffer.from(rewriteLinks(plain.toString('latin1'), rewrite), 'latin1');
  yield isZipped ? await zip(rewritten) : rewritten;
}
