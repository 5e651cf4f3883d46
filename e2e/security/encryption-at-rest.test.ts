/**
 * Runs the real kube-apiserver and ours on one store with one EncryptionConfiguration. Each must read what the other
 * has encrypted.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { readEncryptionConfiguration } from '../../apiserver/storage/encryption/encryption-configuration.ts';
import { startTestServer } from '../../testing/api-server.ts';
import type { RangeResponse } from '../../wire/proto/etcd-types.ts';
import { WireClient } from '../parity/wire-client.ts';
import { startTlsEtcd } from '../../testing/etcd-process.ts';
import { startKubeApiserver } from '../../testing/api-server-process.ts';
import { findPeer } from '../../testing/peers.ts';
import { RestClient } from '../../client/rest-client.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(700_000); // only catches hangs; busy machines are slow
const program = findPeer('kube-apiserver');
const secretBytes = Buffer.alloc(32, 7).toString('base64');
const kinds = ['aesgcm', 'aescbc', 'secretbox'] as const;
/** the resource that each cipher encrypts. For each cipher, both servers write and both read */
const encrypted = { aesgcm: 'secrets', aescbc: 'configmaps', secretbox: 'serviceaccounts' } as const;

const configuration = {
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'EncryptionConfiguration',
  resources: kinds.map((kind) => ({
    resources: [encrypted[kind]],
    providers: [{ [kind]: { keys: [{ name: 'k1', secret: secretBytes }] } }, { identity: {} }],
  })),
};

const bodyOf = (name: string): object => ({ metadata: { name, annotations: { told: 'hunter2' } } });

void t.test('encryption at rest', { skip: program === undefined && 'kube-apiserver not installed' }, async (t) => {
  const folder = temporaryFolder(t);
  const store = await startTlsEtcd(folder, 'kuorum');
  t.teardown(() => store.stop());
  const etcdServers = store.urls;
  const path = join(folder, 'encryption.yaml');
  writeFileSync(path, JSON.stringify(configuration));
  const real = await startKubeApiserver({
    program: program ?? '',
    folder,
    etcdServers,
    etcdCertificates: store.certificates,
    flags: [`--encryption-provider-config=${path}`],
  });
  t.teardown(() => real.stop());
  const etcdTls = store.clientTls;
  const transformers = readEncryptionConfiguration(configuration);
  const ours = await startTestServer({ etcdServers, etcdTls, encryption: () => transformers });
  t.teardown(() => ours.stop());
  const rest = RestClient.of(real.kubeconfig);
  t.teardown(() => rest.close());
  const wire = new WireClient(etcdServers[0] ?? '', etcdTls);
  t.teardown(() => wire.close());

  for (const kind of kinds) {
    await t.test(`${kind}: each server reads the other's data`, async (t) => {
      const resource = encrypted[kind];
      const collection = `/api/v1/namespaces/default/${resource}`;
      const made = await rest.request('POST', collection, { body: bodyOf(`real-${kind}`) });
      t.equal(made.status, 201, made.text);
      const created = await ours.admin.request('POST', collection, { body: bodyOf(`ours-${kind}`) });
      t.equal(created.status, 201, created.text);
      for (const name of [`real-${kind}`, `ours-${kind}`]) {
        const key = Buffer.from(`/registry/${resource}/default/${name}`);
        const answer = await wire.call('KV/Range', { key });
        const { kvs } = ('message' in answer ? answer.message : { kvs: [] }) as RangeResponse;
        const stored = Buffer.from(kvs[0]?.value ?? new Uint8Array());
        t.match(stored.toString('latin1'), new RegExp(`^k8s:enc:${kind}:v1:k1:`), `${name} is encrypted`);
        t.notMatch(stored.toString('latin1'), /hunter2/);
        t.match((await ours.admin.request('GET', `${collection}/${name}`)).json, bodyOf(name), `${name}, read by ours`);
        t.match(
          (await rest.request('GET', `${collection}/${name}`)).json,
          bodyOf(name),
          `${name}, read by the real one`,
        );
      }
      const names = (
        (await ours.admin.request('GET', collection)).json['items'] as { metadata: { name: string } }[]
      ).map(({ metadata }) => metadata.name);
      t.ok(names.includes(`real-${kind}`), 'the watch cache reads it, too');
    });
  }
});
