import { spawn } from 'node:child_process';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { etcdctlTimeouts } from '../../testing/local-cluster.ts';
import { startMember } from '../../testing/etcd-process.ts';
import { etcdctlReleases, findPeer, skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const timeoutMs = 60_000;

/** Starts etcdctl in the background. `lines()` returns the complete lines that it has printed so far. */
function start(program: string, port: number, ...args: string[]) {
  const env = { ...process.env, ...etcdctlTimeouts, ETCDCTL_API: '3', ETCDCTL_ENDPOINTS: `127.0.0.1:${port}` };
  const child = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'inherit'] });
  let text = '';
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  const lines = (): string[] =>
    text
      .slice(0, text.lastIndexOf('\n') + 1)
      .split('\n')
      .filter(Boolean);
  return {
    ended,
    lines,
    printed: (count: number) =>
      eventually(`${count} lines of etcdctl ${args.join(' ')}`, () => lines().length >= count, timeoutMs),
    stop: async () => {
      child.kill('SIGINT');
      await ended;
    },
  };
}

for (const name of etcdctlReleases()) {
  void t.test(`${name} lock and elect block until the holder stops`, { skip: skipUnlessInstalled(name) }, async (t) => {
    const { port } = await startMember(t);
    const etcdctl = (...args: string[]) => start(findPeer(name)!, port, ...args);

    const holder = etcdctl('lock', 'm');
    await holder.printed(1);
    t.match(holder.lines()[0], /^m\/[0-9a-f]+$/);
    const next = etcdctl('lock', 'm');
    const after = etcdctl('lock', 'm', 'echo', 'held');
    t.strictSame([next.lines(), after.lines()], [[], []]);
    await holder.stop();
    await Promise.race([next.printed(1), after.printed(1)]);
    await next.printed(1);
    await next.stop();
    t.equal(await after.ended, 0);
    t.strictSame(after.lines(), ['held']);

    const listener = etcdctl('elect', '-l', 'e');
    const first = etcdctl('elect', 'e', 'one');
    await first.printed(2);
    t.match(first.lines(), [/^e\/[0-9a-f]+$/, 'one']);
    await listener.printed(2);
    const second = etcdctl('elect', 'e', 'two');
    await first.stop();
    await second.printed(2);
    t.equal(second.lines()[1], 'two');
    await listener.printed(4);
    t.strictSame(
      listener.lines().filter((line) => !line.startsWith('e/')),
      ['one', 'two'],
    );
    await second.stop();
    await listener.stop();
  });
}
