import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { systemClock } from '../../../base/clock.ts';
import { MemoryBackend } from '../../backend/memory-backend.ts';
import { commandCodec, entryCodec } from '../state-machine/command.ts';
import { noListener } from '../state-machine/state-machine-listener.ts';
import { StoreStateMachine } from '../state-machine/store-state-machine.ts';
import { exportAsEtcdLog } from './etcd-log-export.ts';
import { etcdLog, recordsIn } from './real-etcd-log.ts';

const entry = (index: number, sequence: number, ...keys: string[]) => {
  const commands = keys.map((key) => commandCodec.encode({ put: { key: Buffer.from(key) } }));
  return { index, term: 2, data: entryCodec.encode({ session: 1n, sequence, commands }) };
};

void t.test(
  'the exported WAL has each applied command once, and its indexes and checksums continue after a restart',
  async (t) => {
    const folder = t.testdir();
    const backend = new MemoryBackend();
    for (const batch of [
      [entry(2, 1, 'a', 'b'), entry(3, 1, 'a', 'b')],
      [entry(5, 1, 'a', 'b'), entry(6, 2, 'c')],
    ]) {
      const stateMachine = await StoreStateMachine.open({
        backend,
        listener: noListener,
        clock: systemClock,
        log: silentLog,
        initialMembers: new Map(),
      });
      exportAsEtcdLog(stateMachine, folder);
      await stateMachine.apply(batch);
      await stateMachine.stop();
    }
    const file = readFileSync(join(folder, 'member', 'wal', '0000000000000000-0000000000000000.wal'));
    const entries = [...recordsIn(file)].map(({ data }) => etcdLog.entry.decode(data));
    t.strictSame(
      entries.filter(({ Index }, i) => Index !== i + 1),
      [],
    );
    const keys = entries.flatMap(({ Data }) => etcdLog.request.decode(Data).put?.key ?? []);
    t.strictSame(
      keys.map((key) => Buffer.from(key).toString()),
      ['a', 'b', 'c'],
    );
  },
);
