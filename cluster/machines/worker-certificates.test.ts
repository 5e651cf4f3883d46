import { once } from 'node:events';
import { copyFileSync, mkdirSync } from 'node:fs';
import { createSecureServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import t, { type Test } from 'tap';
import { createCa, issueCertificate } from '../../base/crypto/certificate.ts';
import { seededRandom } from '../../base/random.ts';
import { shiftWallClock } from '../../base/time/wall-clock-shift.ts';
import { nodes } from '../../client/resources.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { adminClient } from '../state/pki/admin-client.ts';
import { writePair } from '../state/pki/pem-files.ts';
import { renewWorkerCertificates, signForWorker } from './worker-certificates.ts';

const dayMs = 86_400_000;
const signer = { name: 'a', key: 'a', replicas: [1], nodes: [1], isLearner: false, isFirst: true };
const worker = { name: 'w', key: 'w', replicas: [], nodes: [2], isLearner: false, isFirst: false };

/** Sets up a cluster that was created two years ago. `renew` takes the offsets of the two machines' clocks. */
async function twoMachines(t: Test) {
  const folder = t.testdir();
  const table = { id: 'x', version: 1, machines: [signer, worker], removed: [] };
  const layoutOn = (own: string) =>
    layoutOf({ ...parseClusterConfig('', folder), dataDir: join(folder, own), machines: { ...table, own } });
  const signing = layoutOn('a');
  const layout = layoutOn('w');
  t.teardown(() => shiftWallClock(0));
  shiftWallClock(-730 * dayMs);
  const ca = await createCa('ca', 3650);
  for (const { pkiDir } of [signing, layout]) mkdirSync(pkiDir, { recursive: true });
  await writePair(signing.pkiDir, 'ca', ca, false);
  copyFileSync(join(signing.pkiDir, 'ca.crt'), join(layout.pkiDir, 'ca.crt'));
  const renew = (workerMs: number, signerMs: number): Promise<string[]> => {
    shiftWallClock(workerMs);
    return renewWorkerCertificates(layout, (request) => {
      shiftWallClock(signerMs);
      return signForWorker(signing, worker, request);
    });
  };
  return { ca, layout, renew };
}

void t.test('a worker with a wrong clock renews its certificates once, not again and again', async (t) => {
  const { renew } = await twoMachines(t);
  const random = seededRandom(1);
  for (let year = 0; year < 6; year++) {
    const signerMs = year * 365 * dayMs;
    const workerMs = signerMs + (year % 2 === 0 ? -1 : 1) * random.below(10 * dayMs);
    t.equal((await renew(workerMs, signerMs)).length, 5, `year ${year}`);
    t.strictSame(await renew(workerMs + 30_000, signerMs + 30_000), []);
  }
});

void t.test('an admin client that began with an expired certificate works after the renewal', async (t) => {
  const { ca, layout, renew } = await twoMachines(t);
  await renew(-400 * dayMs, -400 * dayMs);
  shiftWallClock(0);
  const pair = await issueCertificate(ca, { commonName: 'api', names: ['127.0.0.1'], usages: ['server'] }, 1);
  const tls = { ...pair, ca: ca.cert, requestCert: true, rejectUnauthorized: false };
  const server = createSecureServer(tls, ({ socket }, response) =>
    response.writeHead((socket as TLSSocket).authorized ? 200 : 401, { 'content-type': 'application/json' }).end('{}'),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = adminClient(layout, [`https://127.0.0.1:${(server.address() as AddressInfo).port}`], 'test');
  t.teardown(() => client.close().then(() => void server.close()));
  await t.rejects(client.resource(nodes).get('node-2'), { code: 401 });
  await renew(0, 0);
  await t.resolves(client.resource(nodes).get('node-2'));
});
