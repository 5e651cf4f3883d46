/** The HTML template for the single-page reports that commands write. */

export const escapeText = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;');

const css = `
:root{color-scheme:light dark;--bg:#fff;--ink:#1f2430;--dim:#6b7280;--line:#e5e7eb;--good:#16803c;--bad:#dc2626}
@media (prefers-color-scheme:dark){:root{--bg:#14171d;--ink:#e6e8ec;--dim:#9aa1ad;--line:#2b303a;--good:#3fc46b;--bad:#f87171}}
body{margin:2rem;background:var(--bg);color:var(--ink);font:14px/1.5 system-ui,sans-serif}
.picture{overflow-x:auto;border:1px solid var(--line);border-radius:6px}
.numbers{display:flex;flex-wrap:wrap;gap:2rem;margin:1rem 0}.numbers b{display:block;font-size:1.6rem}
.good{color:var(--good)}.bad{color:var(--bad)}.dim{color:var(--dim)}
table{border-collapse:collapse;margin:1rem 0}th,td{text-align:left;padding:.2rem 1rem .2rem 0;border-bottom:1px solid var(--line)}
td.n,th.n{text-align:right}pre{overflow-x:auto;background:color-mix(in srgb,var(--ink) 5%,transparent);padding:1rem;border-radius:6px}`;

type Cell = string | number;
export function table(head: readonly string[], rows: readonly (readonly Cell[])[]): string {
  const cell = (tag: string, value: Cell): string =>
    `<${tag}${typeof value === 'number' ? ' class="n"' : ''}>${escapeText(String(value))}</${tag}>`;
  const row = (tag: string, cells: readonly Cell[]): string => `<tr>${cells.map((c) => cell(tag, c)).join('')}</tr>`;
  return `<table>${row('th', head)}${rows.map((cells) => row('td', cells)).join('')}</table>`;
}

/** Returns a page that loads nothing else. `body` is HTML, and `style` adds CSS. */
export const htmlPage = (title: string, body: string, style = ''): string => `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>${escapeText(title)}</title><style>${css}${style}</style></head><body>
${body}
</body></html>
`;
