import t from 'tap';
import type { LogLine } from '../../client/logs/types.ts';
import { sinceSecondsOf, textFilter } from './line-filter.ts';
import { lineText } from './line-text.ts';

const line = (text: string, pod = 'web-1'): LogLine => ({
  source: { namespace: 'shop', pod, podUid: pod, container: 'app', containerId: 'c', node: 'n', isRunning: true },
  time: '2026-01-02T03:04:05.6Z',
  atMs: 0,
  text,
});
const options = { format: 'text', isColored: false, timestamps: false, namespaces: false } as const;

void t.test('lineText shows lines as text, JSON or raw', (t) => {
  const json = '{"level":"info","msg":"ready","port":80}';
  t.equal(lineText(options)(line(json)), 'web-1 app INFO  ready port=80');
  t.equal(
    lineText({ ...options, timestamps: true, namespaces: true })(line('a')),
    'shop web-1 app 2026-01-02T03:04:05.6Z a',
  );
  t.equal(lineText({ ...options, format: 'raw' })(line(json)), json);
  t.hasStrict(JSON.parse(lineText({ ...options, format: 'json' })(line(json))), { message: json, podName: 'web-1' });
  t.end();
});

void t.test(
  'lineText gives each pod a colour, and lets programs colour their lines but not control the terminal',
  (t) => {
    const colored = lineText({ ...options, isColored: true });
    const first = colored(line('a'));
    const second = colored(line('a', 'web-2'));
    t.not(first.replace('web-1', ''), second.replace('web-2', ''));
    t.equal(colored(line('b')), first.replace(/a$/, 'b'), 'a pod keeps its colour');
    t.ok(colored(line('\u001b[31mred')).endsWith('\u001b[31mred\u001b[0m'));
    const evil = 'a\tb\u001b]0;title\u0007\u001b[2J';
    t.match(colored(line(evil)), /a\tb\\u001b\]0;title\\u0007\\u001b\[2J$/);
    t.equal(lineText(options)(line('\u001b[31mred\u001b[0m')), 'web-1 app red');
    t.end();
  },
);

void t.test('the flags of kuorum logs filter lines', (t) => {
  const isShown = textFilter({ include: ['GET', 'POST'], exclude: ['/health'] });
  t.strictSame(['GET /', 'POST /', 'PUT /', 'GET /healthz'].map(isShown), [true, true, false, false]);
  t.throws(() => textFilter({ include: ['('] }), /--include is not a regular expression/);
  t.strictSame(['90s', '1.5h', '2d', undefined].map(sinceSecondsOf), [90, 5400, 172_800, undefined]);
  for (const text of ['10', '-5m', 'soon', '0s'])
    t.throws(() => sinceSecondsOf(text), /--since must be a duration/, text);
  t.end();
});
