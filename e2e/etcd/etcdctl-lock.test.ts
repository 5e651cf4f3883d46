import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { startMember } from '../../testing/etcd-process.ts';
import { etcdctlReleases, findPeer, skipUnlessInstalled } from '../../testing/peers.ts';
import type { LoggedProcess } from '../../testing/logged-process.ts';
import { etcdctlWith } from '../testing/etcdctl.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

const untilLines = (command: LoggedProcess, count: number): Promise<void> =>
  eventually(`etcdctl prints ${count} lines`, () => command.lines().length >= count);

for (const name of etcdctlReleases()) {
  void t.test(`${name} lock and elect block until the holder stops`, { skip: skipUnlessInstalled(name) }, async (t) => {
    const { port } = await startMember(t);
    const { ok, start } = etcdctlWith(findPeer(name)!, { ETCDCTL_ENDPOINTS: `127.0.0.1:${port}` });

    const holder = start(['lock', 'm']);
    await untilLines(holder, 1);
    t.match(holder.lines()[0], /^m\/[0-9a-f]+$/);
    const next = start(['lock', 'm']);
    const after = start(['lock', 'm', 'echo', 'held']);
    await eventually('both wait', async () => (await ok('get', '--prefix', 'm/')).match(/^m\//gm)?.length === 3);
    t.strictSame([next.lines(), after.lines()], [[], []]);
    await holder.exit('SIGINT');
    await untilLines(next, 1);
    await next.exit('SIGINT');
    t.equal(await after.exit(), 0);
    t.strictSame(after.lines(), ['held']);

    const listener = start(['elect', '-l', 'e']);
    const first = start(['elect', 'e', 'one']);
    await untilLines(first, 2);
    t.match(first.lines(), [/^e\/[0-9a-f]+$/, 'one']);
    await untilLines(listener, 2);
    const second = start(['elect', 'e', 'two']);
    await first.exit('SIGINT');
    await untilLines(second, 2);
    t.equal(second.lines()[1], 'two');
    await untilLines(listener, 4);
    t.strictSame(
      listener.lines().filter((line) => !line.startsWith('e/')),
      ['one', 'two'],
    );
    await second.exit('SIGINT');
    await listener.exit('SIGINT');
  });
}
