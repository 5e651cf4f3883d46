import { spawn } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { createCa } from '../../base/crypto/certificate.ts';
import { layoutOn } from '../../cluster/members/testing/fake-machines.ts';
import { noteStart, stateOf } from '../../cluster/processes/processes.ts';
import { parseClusterConfig } from '../../cluster/state/config/cluster-config.ts';
import { saveTable } from '../../cluster/state/config/machine-table.ts';
import { saveState } from '../../cluster/state/layout/state.ts';
import { etcdError } from '../../store/etcd/state-machine/errors.ts';
import { eventually } from '../../testing/eventually.ts';
import { GrpcClient } from '../../wire/grpc/frames/grpc-client.ts';
import { StoreConnection, checkAddress, storeAddress } from './store-connection.ts';

void t.test('storeAddress reads a PEM file that an editor saved as UTF-16', async (t) => {
  const cacert = join(t.testdir({ 'ca.crt': Buffer.from('\uFEFFa\r\nb\r\n', 'utf16le') }), 'ca.crt');
  t.equal(storeAddress({ endpoints: 'h:1', cacert }, '').tls.ca, 'a\nb\n');
});

void t.test('storeAddress accepts spaces between endpoints, and a scheme in capitals', async (t) => {
  t.strictSame(storeAddress({ endpoints: 'h:1, HTTPS://h:2, ' }, '').endpoints, ['h:1', 'https://h:2']);
});

void t.test('storeAddress refuses a password without a user', async (t) => {
  t.throws(() => storeAddress({ endpoints: 'h:1', password: 'x' }, ''), { message: /^--password needs --user$/ });
});

void t.test("storeAddress uses etcd's default address only if no flag names a cluster", async (t) => {
  const dataDir = t.testdir();
  t.strictSame(storeAddress({}, dataDir).endpoints, ['http://127.0.0.1:2379']);
  for (const place of [{ dataDir }, { file: 'other.yaml' }])
    t.throws(() => storeAddress(place, dataDir), { message: /^no cluster in / });
});

void t.test("storeAddress lists this machine's replica, and then those of the other machines", async (t) => {
  const { config, dataDir } = layoutOn('b', 'A b', t.testdir({ pem: 'x' }));
  saveTable(dataDir, config.machines!);
  saveState(config);
  const pem = join(dataDir, 'pem');
  const { endpoints } = storeAddress({ cacert: pem, cert: pem, key: pem }, dataDir);
  t.strictSame(endpoints, ['https://127.0.0.1:6464', 'https://127.0.0.1:6454']);
});

void t.test('storeAddress reads a certificate with its own key during a renewal', async (t) => {
  const [old, renewed] = await Promise.all([createCa('old', 1), createCa('new', 1)]);
  const pki = {
    'etcd-ca.crt': old.cert,
    'apiserver-etcd-client.crt': old.cert,
    'apiserver-etcd-client.key': renewed.key,
    'apiserver-etcd-client.next': renewed.cert,
  };
  const { dataDir } = saveState({ ...parseClusterConfig('', 'c'), dataDir: t.testdir({ pki }) });
  t.strictSame(storeAddress({}, dataDir).tls, { ca: old.cert, cert: renewed.cert, key: renewed.key });
});

void t.test('storeAddress lists a paused replica last', async (t) => {
  const layout = saveState({ ...parseClusterConfig('', 'c'), dataDir: t.testdir({ pem: 'x' }) });
  const replica = spawn('cat');
  t.teardown(() => replica.kill('SIGKILL'));
  mkdirSync(layout.runDir, { recursive: true });
  noteStart(layout, 'replica-1', replica.pid, 0);
  replica.kill('SIGSTOP');
  await eventually('replica-1 is paused', () => stateOf(layout, 'replica-1').state === 'paused');
  const pem = join(layout.dataDir, 'pem');
  const { endpoints } = storeAddress({ cacert: pem, cert: pem, key: pem }, layout.dataDir);
  t.strictSame(endpoints, ['https://127.0.0.1:6464', 'https://127.0.0.1:6474', 'https://127.0.0.1:6454']);
});

void t.test('the latest address has renewed certificates', async (t) => {
  const cacert = join(t.testdir({ 'ca.crt': 'old' }), 'ca.crt');
  const address = storeAddress({ endpoints: 'h:1', cacert }, '');
  rmSync(cacert);
  t.equal(address.latest?.().tls.ca, 'old');
  writeFileSync(cacert, 'new');
  t.equal(address.latest?.().tls.ca, 'new');
});

void t.test('checkAddress warns only if ETCDCTL_ENDPOINTS names another store than the default', async (t) => {
  const address = { endpoints: ['http://h:1'], tls: {} };
  t.match(checkAddress(address, {}, { ETCDCTL_ENDPOINTS: 'h:2' }), /^ETCDCTL_ENDPOINTS has no effect/);
  t.equal(checkAddress(address, {}, { ETCDCTL_ENDPOINTS: 'h:2,h:1' }), undefined);
  t.equal(checkAddress(address, { endpoints: 'h:1' }, { ETCDCTL_ENDPOINTS: 'h:2' }), undefined);
  t.equal(checkAddress(address, {}, {}), undefined);
});

void t.test('checkAddress warns that --endpoints overrides a named cluster', async (t) => {
  for (const place of [{ dataDir: 'a' }, { file: 'a.yaml' }])
    t.match(
      checkAddress({ endpoints: ['h:1'], tls: {} }, { endpoints: 'h:1', ...place }, {}),
      /no effect with --endpoints/,
    );
});

void t.test('checkAddress names the files that are no pair', async (t) => {
  const address = { endpoints: ['h:1'], tls: { cert: 'x', key: 'y' } };
  t.throws(() => checkAddress(address, { cert: 'a', key: 'b' }, {}), { message: /^--cert a and --key b must be/ });
});

void t.test('authenticate ignores the user only if the store has authentication disabled', async (t) => {
  let refusal = etcdError('auth-not-enabled');
  t.capture(GrpcClient.prototype, 'unary', () => Promise.reject(refusal));
  const connection = new StoreConnection('h:1', storeAddress({ endpoints: 'h:1', user: 'root:x' }, ''));
  t.teardown(() => connection.close());
  await t.resolves(connection.authenticate());
  refusal = etcdError('auth-failed');
  await t.rejects(connection.authenticate(), /authentication failed/);
});
