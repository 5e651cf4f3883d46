/** Checks the manual: links and paths resolve, the index lists each page, and guides are short. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import t from 'tap';

const manual = readdirSync('docs', { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.md'))
  .map((name) => join('docs', name));
const pages = [...manual, ...readdirSync('.').filter((name) => name.endsWith('.md')), 'bench/results/README.md'];

const proseOf = (page: string): string => readFileSync(page, 'utf8').replaceAll(/^ *```[^]*?^ *```/gm, '');

/** The anchors that GitHub gives the headings. */
const anchorsOf = (page: string): string[] =>
  [...proseOf(page).matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );

const linksOf = (page: string) =>
  [...proseOf(page).matchAll(/\]\(([\w./-]*)(?:#([^)]*))?\)/g)].map(([link, path, anchor]) => ({
    link,
    file: path ? join(dirname(page), path) : page,
    anchor,
  }));

void t.test('each link points to an existing file and heading', (t) => {
  const broken = pages.flatMap((page) =>
    linksOf(page)
      .filter(({ file, anchor }) => !existsSync(file) || (anchor !== undefined && !anchorsOf(file).includes(anchor)))
      .map(({ link }) => `${page}: ${link}`),
  );
  t.strictSame(broken, []);
  t.end();
});

void t.test('pages shipped in the npm package link only to files that are shipped too', (t) => {
  const { files } = JSON.parse(readFileSync('package.json', 'utf8')) as { files: string[] };
  const isShipped = (file: string): boolean =>
    [...files, 'README.md', 'LICENSE'].some((entry) => `${file}/`.startsWith(join(entry, '/')));
  const outside = pages.filter(isShipped).flatMap((page) =>
    linksOf(page)
      .filter(({ file }) => !isShipped(file))
      .map(({ link }) => `${page}: ${link}`),
  );
  t.strictSame(outside, []);
  t.end();
});

void t.test('each repository path that the docs put in backticks exists', (t) => {
  // not checked: generated files, placeholders in capitals, and a value of --runtime-config
  const exempt = /^(dist|node_modules|bench\/runs|\.kuorum)\/|\/[A-Z]+(\/|$)|^api\/all$/;
  const missing = pages.flatMap((page) =>
    [...proseOf(page).matchAll(/`((\.?\w[\w-]*)\/[\w./-]+)`/g)]
      .filter(([, path = '', top = '']) => existsSync(top) && !exempt.test(path) && !existsSync(path))
      .map(([path]) => `${page}: ${path}`),
  );
  t.strictSame(missing, []);
  t.end();
});

void t.test('the index lists each page', (t) => {
  const listed = ['docs/README.md', ...linksOf('docs/README.md').map(({ file }) => file)];
  t.strictSame(
    manual.filter((page) => !listed.includes(page)),
    [],
  );
  t.end();
});

void t.test('no guide has more than 200 lines', (t) => {
  const guides = manual.filter((page) => page.startsWith('docs/guides/'));
  t.ok(guides.length > 0);
  t.strictSame(
    guides.filter((page) => readFileSync(page, 'utf8').trimEnd().split('\n').length > 200),
    [],
  );
  t.end();
});
