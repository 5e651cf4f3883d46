import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { eventually } from '../../../testing/eventually.ts';
import { TestCa } from '../../../testing/certificates.ts';
import { tlsFromFiles, type TlsAllowed } from '../../../wire/grpc/tls-files.ts';
import { startEtcdMember, type EtcdMember, type EtcdMemberOptions } from '../member/member.ts';
import { bytes, TestClient } from '../testing/test-client.ts';
import { reserveOptions } from '../testing/test-cluster.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

const secure = (urls: readonly string[]): string[] => urls.map((url) => url.replace('http:', 'https:'));

/** Prepares three members with peer TLS. They all read the same certificate files. */
async function setUp(t: { teardown(fn: () => unknown): unknown }, allowed: TlsAllowed = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-peer-tls-'));
  const write = async (authority: TestCa, name: string, trusted = authority.cert): Promise<void> => {
    const { cert, key } = await authority.tlsFor(name);
    writeFileSync(join(folder, 'ca.crt'), trusted);
    writeFileSync(join(folder, 'tls.crt'), cert);
    writeFileSync(join(folder, 'tls.key'), key);
  };
  const paths = { cert: join(folder, 'tls.crt'), key: join(folder, 'tls.key'), ca: join(folder, 'ca.crt') };
  const { options, remove } = await reserveOptions(3);
  const secured = options.map((one): EtcdMemberOptions => ({
    ...one,
    listenPeerUrls: secure(one.listenPeerUrls),
    initialAdvertisePeerUrls: secure(one.initialAdvertisePeerUrls),
    initialCluster: Object.fromEntries(Object.entries(one.initialCluster).map(([name, urls]) => [name, secure(urls)])),
  }));
  const members: (EtcdMember | undefined)[] = [];
  const start = async (i: number): Promise<void> => {
    members[i] = await startEtcdMember({ ...secured[i]!, peerTls: await tlsFromFiles(paths, silentLog, allowed) });
  };
  t.teardown(async () => {
    await Promise.all(members.map(async (member) => member?.stop()));
    await remove();
    rmSync(folder, { recursive: true, force: true });
  });
  const client = new TestClient(options[0]!.listenClientUrls[0]!);
  t.teardown(() => client.close());
  const put = (value: string): Promise<boolean> =>
    client.call('KV/Put', { key: bytes('k'), value: bytes(value) }).then(
      () => true,
      () => false,
    );
  const revisionOf = (i: number): number | undefined => members[i]?.describe().revision;
  return { write, start, members, put, revisionOf };
}

void t.test('after the CA is replaced, a restarted member connects to the members that kept running', async (t) => {
  const old = await TestCa.make('CN=old');
  const next = await TestCa.make('CN=next');
  const { write, start, members, put, revisionOf } = await setUp(t);
  await write(old, 'one');
  await Promise.all([0, 1, 2].map(start));
  await eventually('a write succeeds', () => put('1'));
  await members[2]?.stop();
  members[2] = undefined;
  // the new CA replaces the old one, with no overlap. Open connections stay open, and new ones use the new CA
  await write(next, 'two');
  await start(2);
  await eventually('another write succeeds', () => put('2'));
  // do not write while polling: each write would leave the follower one revision behind the leader again
  await eventually('the restarted member has caught up', () => revisionOf(2) === revisionOf(0));
  t.ok(revisionOf(2)! > 2);
});

void t.test('a peer is refused if the common name in its certificate is not allowed', async (t) => {
  const authority = await TestCa.make('CN=ca');
  const { write, start, put, revisionOf } = await setUp(t, { commonNames: ['peer'] });
  await write(authority, 'peer');
  await Promise.all([0, 1].map(start));
  await eventually('a write succeeds', () => put('1'));
  await write(authority, 'stranger');
  await start(2);
  await new Promise((resolve) => setTimeout(resolve, 1500));
  t.equal(revisionOf(2), 1, 'the member receives no updates');
  await write(authority, 'peer');
  await eventually('it catches up with the right certificate', () => revisionOf(2) === 2);
});
