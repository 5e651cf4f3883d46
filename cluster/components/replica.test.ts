import t from 'tap';
import { clientPemNow } from '../../base/crypto/client-pem.ts';
import { silentLog } from '../../base/log.ts';
import { eventually } from '../../testing/eventually.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { ensurePki } from '../state/pki/cluster-pki.ts';
import { readPair } from '../state/pki/pem-files.ts';
import { kubeletClientOf } from './replica.ts';

void t.test('with --kubelet-* flags, an API server still finds kubelets and uses renewed certificates', async (t) => {
  const config = parseClusterConfig('{replicas: 1, nodes: {count: 1, runtime: simulated}}', 'c');
  const layout = layoutOf({ ...config, dataDir: t.testdir() });
  await ensurePki(layout, false);
  const clientWith = async (pair: string) => {
    const fromFlags = { ...readPair(layout.pkiDir, pair), ca: 'another CA', timeoutMs: 9000 };
    return (await kubeletClientOf(layout, silentLog, fromFlags)).kubeletClient!;
  };
  const name = 'apiserver-kubelet-client';
  const client = await clientWith(name);
  t.equal(client.timeoutMs, 9000);
  t.equal(client.hosts?.get('node-1'), '127.0.0.1');
  await ensurePki(layout, false, [name]);
  await eventually(
    'the new certificate is in use',
    () => clientPemNow(client).cert === readPair(layout.pkiDir, name).cert,
  );
  t.equal(clientPemNow(client).ca, 'another CA');
  t.equal(clientPemNow(await clientWith('admin')).cert, readPair(layout.pkiDir, 'admin').cert);
});
