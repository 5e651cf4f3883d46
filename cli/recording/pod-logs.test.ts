import { once } from 'node:events';
import { join } from 'node:path';
import { connect } from 'node:tls';
import t from 'tap';
import { connectUnix } from '../../base/net/unix-socket.ts';
import { TestCa } from '../../testing/certificates.ts';
import { lastPart, logsOf, wantedLogs } from './pod-logs.ts';
import { selectLines, serveRecordedNodes } from './recorded-nodes.ts';

void t.test('logsOf lists the log of each container that has run, and the previous log after a restart', (t) => {
  const pod = {
    metadata: { namespace: 'shop', name: 'web' },
    spec: { containers: [] },
    status: {
      containerStatuses: [
        { name: 'a', state: { running: {} }, lastState: { terminated: { exitCode: 1 } } },
        { name: 'b', state: { waiting: { reason: 'ImagePullBackOff' } } },
      ],
    },
  };
  t.strictSame(
    logsOf(pod as unknown as Parameters<typeof logsOf>[0]).map(({ path }) => path),
    ['pods/shop/web/a.log', 'pods/shop/web/a.previous.log'],
  );
  t.end();
});

void t.test('lastPart cuts a log at the start of a line', (t) => {
  t.equal(lastPart(Buffer.from('first\nsecond\nthird\n'), 10).toString(), 'third\n');
  t.equal(lastPart(Buffer.from('short\n'), 10).toString(), 'short\n');
  t.end();
});

const log = ['2026-01-01T00:00:01Z one', '2026-01-01T00:00:02Z two', '2026-01-01T00:00:03Z ', ''].join('\n');
const cases: Readonly<Record<string, readonly [query: Parameters<typeof selectLines>[1], text: string]>> = {
  'all lines': [{ timestamps: false }, 'one\ntwo\n\n'],
  'the last lines with their times': [
    { timestamps: true, tailLines: 2 },
    '2026-01-01T00:00:02Z two\n2026-01-01T00:00:03Z \n',
  ],
  'lines since a time': [{ timestamps: false, sinceTime: '2026-01-01T00:00:02Z' }, 'two\n\n'],
  'a number of bytes': [{ timestamps: false, limitBytes: 2 }, 'on'],
};
for (const [name, [query, text]] of Object.entries(cases)) {
  void t.test(`selectLines serves kubectl logs from a recording: ${name}`, (t) => {
    t.equal(selectLines(log, query), text);
    t.end();
  });
}

void t.test('a crashing pod’s log is wanted, however many pods have succeeded or not started', async (t) => {
  const ran = [{ name: 'c', state: { terminated: {} } }];
  const pod = (name: string, phase: string, containerStatuses: object[]) => ({
    metadata: { name },
    status: { phase, containerStatuses },
  });
  const others = Array.from({ length: 300 }, () => [pod('done', 'Succeeded', ran), pod('waits', 'Pending', [])]).flat();
  const wanted = wantedLogs([...others, pod('crashes', 'Running', ran)] as never);
  t.match([wanted.length, wanted[0]?.path], [200, /crashes/]);
});

void t.test('a recorded node answers 500 if it cannot read a log', async (t) => {
  const folder = t.testdir({ pods: { shop: { web: { 'a.log': {} } } } });
  const socketPath = join(folder, 'nodes.sock');
  const tls = await (await TestCa.make()).own();
  await serveRecordedNodes({ socketPath, folder, recordedAt: '2026-01-01T00:00:00Z', tls });
  const socket = connectUnix(socketPath);
  t.teardown(() => socket.destroy());
  socket.write('CONNECT node:10250 HTTP/1.1\r\nhost: node\r\n\r\n');
  await once(socket, 'data');
  const kubelet = connect({ socket, rejectUnauthorized: false });
  kubelet.write('GET /containerLogs/shop/web/a HTTP/1.1\r\nhost: node\r\n\r\n');
  t.match(String(await once(kubelet, 'data')), /^HTTP\/1.1 500 [^]*EISDIR/);
});
