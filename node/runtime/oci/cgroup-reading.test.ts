import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { readCgroup } from './cgroup-reading.ts';
import { usageIn } from '../stats/process-usages.ts';
import { trafficIn } from '../pod/traffic.ts';

void t.test('the same numbers are read from both versions of cgroups', async (t) => {
  const folder = t.testdir({
    v2: {
      'cpu.stat': 'usage_usec 12\nuser_usec 5\nsystem_usec 7\n',
      'memory.max': 'max\n',
      'memory.stat': 'anon 4096\nfile 8192\n',
      'io.stat': '8:0 rbytes=10 wbytes=1 rios=2 wios=1\n8:16 rbytes=30 wbytes=0 rios=1 wios=0\n',
    },
  });
  for (const [path, text] of Object.entries({
    'cpuacct/cpuacct.usage': '12000\n',
    'cpuacct/cpuacct.stat': 'user 3\nsystem 4\n',
    'memory/memory.limit_in_bytes': '9223372036854771712\n',
    'memory/memory.stat': 'rss 1\ntotal_rss 4096\n',
    'blkio/blkio.throttle.io_service_bytes_recursive': '8:0 Read 10\n8:0 Write 1\n8:16 Read 30\nTotal 41\n',
  })) {
    await mkdir(join(folder, path, '..'), { recursive: true });
    await writeFile(join(folder, path), text);
  }
  const expected = { cpuNs: 12_000, memoryLimitBytes: 0, rssBytes: 4096, readBytes: 40, threads: 0 };
  const wanted = Object.keys(expected) as (keyof typeof expected)[];
  t.strictSame(
    readCgroup(wanted, (name) => join(folder, name), '/none'),
    expected,
  );
  t.strictSame(
    readCgroup(wanted, () => undefined, join(folder, 'v2')),
    expected,
  );
  t.strictSame(readCgroup(['cpuUserNs'], (name) => join(folder, name), '/none').cpuUserNs, 30_000_000);
});

void t.test('usageIn reads the stat line of a process whose name contains a parenthesis and a space', (t) => {
  const stat = `7 (a) b) S 1 7 7 0 -1 4194304 100 0 0 0 3 4 5 6 20 0 1 0 100 5000 9 18446744073709551615`;
  t.strictSame(usageIn([stat, ''], 16_384), { cpuNs: 18e7, rssBytes: 9 * 16_384 });
  t.end();
});

void t.test("bytes received at the node's end of a link count as sent by the pod", (t) => {
  const text = `Inter-|   Receive  |  Transmit
 face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed
 k1ab: 1 2 3 4 0 0 0 0 5 6 7 8 0 0 0 0
`;
  t.match(trafficIn(text).get('k1ab'), {
    txBytes: 1,
    txPackets: 2,
    txErrors: 3,
    txDropped: 4,
    rxBytes: 5,
    rxDropped: 8,
  });
  t.equal(trafficIn(text).size, 1);
  t.end();
});
