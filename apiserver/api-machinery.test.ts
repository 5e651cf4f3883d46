/**
 * Checks that the code in docs/internals/api-machinery.md matches the source, and that its requests get the documented
 * responses.
 */
import { readFileSync } from 'node:fs';
import t from 'tap';
import { startTestServer } from '../testing/api-server.ts';

const root = new URL('..', import.meta.url);
const textOf = (path: string): string => readFileSync(new URL(path, root), 'utf8');
const page = textOf('docs/internals/api-machinery.md');
const blocks = (language: string): string[] =>
  [...page.matchAll(new RegExp(`^\`\`\`${language}\\n([^]*?)^\`\`\`$`, 'gm'))].map(([, block]) => block ?? '');

void t.test('docs/internals/api-machinery.md quotes the current code', (t) => {
  const files = [...page.matchAll(/`((?:api|apiserver)\/[a-z./-]+\.ts)`/g)].map(([, path]) => textOf(path ?? ''));
  const code = blocks('ts');
  t.equal(code.length, 1);
  for (const block of code)
    t.ok(
      files.some((text) => text.includes(block)),
      block,
    );
  t.end();
});

void t.test('the requests in docs/internals/api-machinery.md have the documented responses', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const exchanges = blocks('http')
    .join('\n')
    .split('\n\n')
    .map((text) => text.trim().split('\n'));
  t.equal(exchanges.length, 4);
  for (const [request = '', ...rest] of exchanges) {
    const [method = '', path = ''] = request.split(' ');
    const [, code = '', message = ''] = /^(\d+) ?(.*)$/.exec(rest.at(-1) ?? '') ?? [];
    const body = rest.length > 1 ? rest[0] : undefined;
    const answer = await server.admin.request(method, path, { body });
    t.equal(answer.status, Number(code), request);
    if (message !== '') t.equal(answer.json['message'], message, request);
  }
});
