import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join, relative } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { silentLog } from '../../base/log.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { createCa } from '../../base/crypto/certificate.ts';
import { CertificateStore } from '../../node/kubelet/certificates/certificate-store.ts';
import { defaultSettings } from '../../node/kubelet/configuration/fields.ts';
import { FlagValues } from '../flags/flags.ts';
import { kubeletFlags } from './component-flags.ts';
import { kubeletClient } from './kubelet-identity.ts';

/** Sets up a bootstrap kubeconfig, whose server answers each signing request with the certificate `issued`. */
async function setup(t: Test, cluster: object = {}) {
  const folder = t.testdir();
  const { cert: issued } = await createCa('issued', 1);
  const server = createServer((_, response) => {
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify({ metadata: { name: 'csr' }, status: { certificate: btoa(issued) } }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close());
  const bootstrap = join(folder, 'bootstrap');
  const kubeconfig = join(folder, 'kubeconfig');
  writeFileSync(
    bootstrap,
    JSON.stringify({
      clusters: [
        { name: 'c', cluster: { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, ...cluster } },
      ],
      contexts: [{ name: 'c', context: { cluster: 'c' } }],
      'current-context': 'c',
    }),
  );
  const start = async (certDir = folder) => {
    const given = Object.entries({ kubeconfig, 'bootstrap-kubeconfig': bootstrap, 'cert-dir': certDir });
    const { parts } = await kubeletClient(
      new FlagValues(kubeletFlags, new Map(given)),
      defaultSettings,
      'n',
      silentLog,
    );
    for (const part of parts) await part.stop();
    return loadKubeconfig(kubeconfig);
  };
  return { folder, issued, start };
}

void t.test('a kubelet bootstraps again if its certificate has expired', async (t) => {
  const { folder, issued, start } = await setup(t);
  await start();
  for (const days of [1, -1]) {
    await new CertificateStore(folder, 'kubelet-client').write(await createCa('old', days), 0);
    t.equal((await start()).cert?.startsWith(issued), days < 0);
  }
});

void t.test('a kubelet bootstraps again after its certificate was deleted', async (t) => {
  const { folder, issued, start } = await setup(t);
  await start(join(folder, 'pki'));
  rmSync(join(folder, 'pki'), { recursive: true });
  t.ok((await start(join(folder, 'pki'))).cert?.startsWith(issued));
});

void t.test('a kubelet bootstraps with a relative --cert-dir', async (t) => {
  const { folder, issued, start } = await setup(t);
  t.ok((await start(relative('.', folder))).cert?.startsWith(issued));
});

void t.test('a kubelet’s kubeconfig has the TLS settings of the bootstrap kubeconfig', async (t) => {
  const { start } = await setup(t, { 'insecure-skip-tls-verify': true, 'tls-server-name': 'kubernetes' });
  t.hasStrict(await start(), { insecureSkipTlsVerify: true, tlsServerName: 'kubernetes' });
});
