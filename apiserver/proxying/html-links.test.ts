import { gunzipSync, gzipSync } from 'node:zlib';
import t from 'tap';
import { pageBytesMax, rewriteLinks, rewritePage } from './html-links.ts';

const behind = (url: string): string => (url.startsWith('/') ? `/proxy${url}` : url);

void t.test('rewriteLinks changes only the URL attributes of HTML tags', (t) => {
  const cases: [html: string, rewritten: string][] = [
    ['<a href="/x">test</a>', '<a href="/proxy/x">test</a>'],
    ["<IMG alt='>' SRC = '/a.png' />", "<IMG alt='>' SRC = '/proxy/a.png' />"],
    [`<img alt=Bob's src=/a><a href="/x">`, `<img alt=Bob's src=/proxy/a><a href="/proxy/x">`],
    ['<form action=/go method=post>', '<form action=/proxy/go method=post>'],
    ['<a href="y">, <a>, <p href="/x">', '<a href="y">, <a>, <p href="/x">'],
    ['<!-- <a href="/x"> --><a href="/y">', '<!-- <a href="/x"> --><a href="/proxy/y">'],
    [
      '<script src="/s">"<a href=\'/x\'>"</script><a href="/y">',
      '<script src="/proxy/s">"<a href=\'/x\'>"</script><a href="/proxy/y">',
    ],
    ['<constructor href="/x">', '<constructor href="/x">'],
    ['1 < 2 <a href="/x', '1 < 2 <a href="/x'],
    ['<title><a href="/x">', '<title><a href="/x">'],
  ];
  for (const [html, rewritten] of cases) t.equal(rewriteLinks(html, behind), rewritten);
  t.end();
});

async function through(page: Buffer, isZipped: boolean): Promise<Buffer> {
  const body = (async function* () {
    for (let at = 0; at < page.length; at += 65_536) yield page.subarray(at, at + 65_536);
  })();
  const chunks: Uint8Array[] = await Array.fromAsync(rewritePage(body, isZipped, behind));
  return Buffer.concat(chunks);
}

void t.test('rewritePage keeps gzipped pages gzipped, and does not change oversized or damaged pages', async (t) => {
  const page = Buffer.from('<a href="/ü">ü</a>');
  t.equal((await through(page, false)).toString(), '<a href="/proxy/ü">ü</a>');
  t.equal(gunzipSync(await through(gzipSync(page), true)).toString(), '<a href="/proxy/ü">ü</a>');
  t.strictSame(await through(page, true), page, 'a body wrongly marked as gzip passes unchanged');
  const large = Buffer.alloc(pageBytesMax + 100_000, '<a href="/x">');
  t.ok((await through(large, false)).equals(large));
});

void t.test('rewriting a hostile page takes linear time', (t) => {
  for (const piece of ['<a', '<a "', '<a a', '<script>', '<!--', '<a href=']) {
    const started = process.cpuUsage();
    rewriteLinks(piece.repeat(300_000), behind);
    const { user } = process.cpuUsage(started);
    t.ok(user < 5e6, `${piece}: ${user / 1e3} ms`);
  }
  t.end();
});
