import { escapeText } from '../../../base/text/html-page.ts';
import { keyOf } from '../../../client/types.ts';
import { webPortOf } from '../services/web-port.ts';
import type { NamedObjects } from './name-route.ts';

/** A page that the balancer serves itself when no Service can handle the request. */
export interface Page {
  readonly status: number;
  readonly title: string;
  readonly text: string;
  readonly links?: readonly string[];
}

const linksMax = 200;

/** Returns `http://hello.default.localhost:6444/` for `default/hello`. */
const urlOf = (key: string, port: number): string =>
  `http://${key.split('/').toReversed().join('.')}.localhost:${port}/`;

/** Returns the URLs of all Services and Ingresses, those of Services first. */
export function knownUrls({ services, ingresses }: NamedObjects, port: number): string[] {
  const taken = new Set(services.map(keyOf));
  const keys = [
    ...services.filter((service) => webPortOf(service)).map(keyOf),
    ...ingresses.map(keyOf).map((key) => (taken.has(key) ? `${key}/ingress` : key)),
  ];
  const hosts = ingresses
    .flatMap(({ spec }) => spec?.rules ?? [])
    .flatMap(({ host = '' }) => {
      if (host === '' || host.startsWith('*')) return [];
      return [`http://${host}${/(^|\.)localhost$/i.test(host) ? '' : '.localhost'}:${port}/`];
    });
  return [...new Set([...keys.toSorted().map((key) => urlOf(key, port)), ...hosts.toSorted()])];
}

const style =
  'body{font:16px/1.5 system-ui,sans-serif;max-width:42rem;margin:3rem auto;padding:0 1rem;color-scheme:light dark}h1{font-size:1.3rem}li{margin:.3rem 0}';

function html({ title, text, links = [] }: Page): string {
  const shown = links
    .slice(0, linksMax)
    .map((link) => `<li><a href="${escapeText(link)}">${escapeText(link)}</a></li>`);
  const list = shown.length === 0 ? '' : `<ul>${shown.join('')}</ul>`;
  const head = `<meta charset="utf-8"><title>${escapeText(title)}</title><style>${style}</style>`;
  return `<!doctype html><html lang="en">${head}<h1>${escapeText(title)}</h1><p>${escapeText(text)}</p>${list}</html>\n`;
}

const plain = ({ title, text, links = [] }: Page): string =>
  `${title}\n${text}\n${links
    .slice(0, linksMax)
    .map((link) => `  ${link}\n`)
    .join('')}`;

/** Returns HTML for browsers and text for other programs, according to `accept`. */
export function pageBody(page: Page, accept = ''): { readonly type: string; readonly body: string } {
  return accept.includes('text/html')
    ? { type: 'text/html; charset=utf-8', body: html(page) }
    : { type: 'text/plain; charset=utf-8', body: plain(page) };
}
