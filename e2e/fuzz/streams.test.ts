import t from 'tap';
import { StreamSession, streamVariants } from './stream-session.ts';

t.setTimeout(300_000);
const connections = 120;

void t.test(
  'API server and kubelet survive invalid exec, attach and port-forward data from clients and runtimes',
  async (t) => {
    const session = await StreamSession.start(5);
    t.teardown(() => session.stop());
    const upgraded = new Map<string, number>();
    for (let index = 0; index < connections; index++) {
      const { way, wasUpgraded } = await session.step(index);
      if (wasUpgraded) upgraded.set(way, (upgraded.get(way) ?? 0) + 1);
    }
    t.strictSame(await session.problems(), []);
    t.comment(JSON.stringify(Object.fromEntries(upgraded)));
    t.equal(upgraded.size, streamVariants.length, 'each kind of stream reached the runtime at least once');
  },
);
