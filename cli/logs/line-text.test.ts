import t from 'tap';
import { seededRandom } from '../../base/random.ts';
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

void t.test('lineText shows each number of a JSON line as the program wrote it', (t) => {
  const random = seededRandom(1);
  const digits = (): string => Array.from({ length: 1 + random.below(25) }, () => 1 + random.below(9)).join('');
  const maybe = (text: string): string => (random.below(2) === 0 ? text : '');
  const numbers = Array.from({ length: 300 }, () => maybe('-') + digits() + maybe(`.${digits()}0`) + maybe('E+400'));
  const changed = ['1234567890123456789', '18446744073709551615', '-0', ...numbers].filter((n) => {
    const nested = `{"a":[${n},"\\"${n}"]}`;
    const json = `{"ts":1767323045678000000,"msg":"${n}","id": ${n},"in":${nested}}`;
    return lineText(options)(line(json)) !== `web-1 app 03:04:05.678 ${n} id=${n} in=${nested}`;
  });
  t.strictSame(changed, []);
  t.end();
});

void t.test('the flags of kuorum logs filter lines', (t) => {
  const isShown = textFilter({ include: ['GET', 'POST'], exclude: ['/health'] });
  t.strictSame(['GET /', 'POST /', 'PUT /', 'GET /healthz'].map(isShown), [true, true, false, false]);
  t.throws(() => textFilter({ include: ['('] }), /--include is not a regular expression/);
  t.strictSame(['90s', '1.5h', '2d', undefined].map(sinceSecondsOf), [90, 5400, 172_800, undefined]);
  for (const text of ['10', '-5m', 'soon', '0s'])
    t.throws(() => sinceSecondsOf(text), /--since must be a duration/, text);
  t.end();
});
