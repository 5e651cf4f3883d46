import t from 'tap';
import { startMember } from '../../testing/etcd-process.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { execute, stdoutOf } from '../../testing/local-cluster.ts';
import { LoggedProcess } from '../../testing/logged-process.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const base64 = (text: string): string => Buffer.from(text).toString('base64');

async function curl(url: string, body: object, ...more: string[]): Promise<Record<string, unknown>> {
  const args = ['-skS', '--max-time', '60', url, '-d', JSON.stringify(body), ...more];
  return JSON.parse(await stdoutOf(`curl ${url}`, execute('curl', args))) as Record<string, unknown>;
}

void t.test(
  'curl can use the JSON gateway over TLS, with HTTP/2 and with HTTP/1.1',
  { skip: skipUnlessInstalled('curl') },
  async (t) => {
    const { port } = await startMember(t, { tls: ['--auto-tls', '--peer-auto-tls'] });
    for (const [version, flag] of [
      ['2', '--http2'],
      ['1.1', '--http1.1'],
    ] as const) {
      const url = (path: string): string => `https://127.0.0.1:${port}/v3/${path}`;
      const key = base64(`k${version}`);
      t.match(await curl(url('kv/put'), { key, value: base64('v') }, flag), { header: { revision: /^\d+$/ } });
      t.match(await curl(url('kv/range'), { key }, flag), { kvs: [{ key, value: base64('v') }], count: '1' });
      t.match(await curl(url('lock/lock'), { name: base64(`m${version}`) }, flag), { key: /./ });
      const campaign = await curl(url('election/campaign'), { name: base64(`e${version}`), value: base64('me') }, flag);
      t.match(campaign, { leader: { name: base64(`e${version}`), rev: /^\d+$/, lease: /^\d+$/ } });
      const { leader } = campaign;
      t.match(await curl(url('election/resign'), { leader: leader as object }, flag), { header: Object });
    }
  },
);

void t.test('a watch by curl stays open while events arrive', { skip: skipUnlessInstalled('curl') }, async (t) => {
  for (const secure of [false, true]) {
    const { port } = await startMember(t, { tls: secure ? ['--auto-tls', '--peer-auto-tls'] : undefined });
    const url = `${secure ? 'https' : 'http'}://127.0.0.1:${port}/v3`;
    // with `-T .`, curl runs in full duplex: it reads the response without blocking on its standard input
    const input = JSON.stringify({ create_request: { key: base64('w') } });
    const watch = new LoggedProcess('curl', ['-skSN', '-X', 'POST', '-T', '.', `${url}/watch`], { input });
    t.teardown(watch.stop);
    await watch.printed(/"created":true/);
    await curl(`${url}/kv/put`, { key: base64('w'), value: base64('seen') });
    await watch.printed(new RegExp(`"value":"${base64('seen')}"`));
    watch.child.stdin?.write(JSON.stringify({ cancel_request: { watch_id: '0' } }));
    await watch.printed(/"canceled":true/);
  }
});
