import t from 'tap';
import { readableLine } from './readable-log.ts';

const line = (fields: object): string =>
  `${JSON.stringify({ level: 30, time: '2026-01-02T03:04:05.678Z', component: 'etcd', ...fields })}\n`;

void t.test('readableLine starts with the time, the level, the part or component, and the message', (t) => {
  t.equal(
    readableLine(line({ part: 'store', port: 2379, name: 'a b', msg: 'ready' }), false),
    '03:04:05.678 INFO  store: ready port=2379 name="a b"\n',
  );
  t.equal(
    readableLine(line({ level: 50, error: 'Error: x\n    at y', msg: 'failed' }), false),
    '03:04:05.678 ERROR etcd: failed\n    Error: x\n        at y\n',
  );
  const colored = readableLine(line({ msg: 'ready' }), true);
  t.ok(colored.endsWith(' \u001b[32mINFO \u001b[39m etcd: ready\n'), colored);
  t.end();
});

void t.test('readableLine leaves non-log lines unchanged, and escapes terminal codes in log records', (t) => {
  for (const other of ['kuorum: no\n', '12\n', '{"a":1}\n', '']) t.equal(readableLine(other, true), other);
  const hostile = '\u001b[2Jgone\u202e';
  const shown = readableLine(line({ msg: hostile, path: hostile, error: `a\n${hostile}` }), false);
  t.strictSame(
    ['\u001b', '\u202e'].filter((unit) => shown.includes(unit)),
    [],
  );
  t.end();
});
