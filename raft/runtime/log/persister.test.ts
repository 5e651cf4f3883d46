import { setImmediate as turn } from 'node:timers/promises';
import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { Persister, type PersisterHost } from './persister.ts';

const nothing = () => {};

void t.test('stop waits until the files that a restored snapshot outdates are removed', async (t) => {
  const steps: string[] = [];
  const step = (name: string) => async () => {
    await turn();
    steps.push(name);
  };
  let restored = nothing;
  const wal = { append: (_: object, __: boolean, done: () => void) => done(), releaseTo: step('log released') };
  const persister = new Persister({
    parts: {
      recovered: { wal, snapshots: { prune: step('snapshot removed') } },
      window: { applySnapshot: nothing },
      raw: { snapshotRestored: nothing },
      log: silentLog,
    },
    applier: { restore: step('restored') },
    compactor: { pause: nothing, resume: nothing },
    commit: { hardStateToWrite: nothing },
    enter: (action: () => void) => action(),
    onRestored: () => restored(),
    onFailed: (error: unknown) => t.error(error),
  } as unknown as PersisterHost);
  persister.persist({ snapshot: { index: 9, term: 1 }, entries: [], afterAppend: [] } as never);
  t.ok(persister.isRestoring);
  await new Promise<void>((resolve) => (restored = resolve));
  t.notOk(persister.isRestoring);
  await persister.stop();
  t.strictSame(steps, ['restored', 'log released', 'snapshot removed']);
});
