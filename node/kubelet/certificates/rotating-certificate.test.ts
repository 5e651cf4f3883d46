import { writeFileSync } from 'node:fs';
import t from 'tap';
import { dayMs, systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { seededRandom } from '../../../base/random.ts';
import { jumpingClock } from '../../../base/testing/jumping-clock.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import type { KubeClient } from '../../../client/types.ts';
import { createCa, issueCertificate } from '../../../base/crypto/certificate.ts';
import { eventually } from '../../../testing/eventually.ts';
import { CertificateStore, lifetimeOf } from './certificate-store.ts';
import { RotatingCertificate } from './rotating-certificate.ts';

for (const seed of [1, 2, 3]) {
  void t.test(`a certificate is renewed as soon as the clock jumps past its end, seed ${seed}`, async (t) => {
    const random = seededRandom(seed);
    const time = jumpingClock();
    const certificate = await RotatingCertificate.open({
      store: new CertificateStore(t.testdir(), 'kubelet-server'),
      need: { nodeName: 'n1', use: 'client' },
      initial: await createCa('n1', 1),
      clock: time.clock,
      log: silentLog,
      chance: random.next(),
    });
    const client = createKubeClient({ servers: ['http://127.0.0.1:1'] });
    let hasAsked = false;
    let stopped: Promise<void> | undefined;
    certificate.ask = () => {
      hasAsked = true;
      stopped = certificate.stop();
      return Promise.resolve();
    };
    certificate.rotate(client);
    t.teardown(() => Promise.all([stopped ?? certificate.stop(), client.close()]));
    for (let aheadMs = 0; aheadMs < 24 * 3_600_000;) aheadMs += time.jump(random);
    await eventually('the kubelet asks for a certificate', () => hasAsked);
  });
}

void t.test('a stored serving certificate is used only if it has all names of the node', async (t) => {
  const store = new CertificateStore(t.testdir(), 'kubelet-server');
  const subject = { commonName: 'n1', names: ['n1', '192.0.2.1', 'fd00::1'], usages: ['server'] } as const;
  await store.write(await issueCertificate(await createCa('ca', 1), subject, 1), 0);
  const isUsedFor = async (...names: string[]): Promise<boolean> => {
    const need = { nodeName: 'n1', use: 'server', names } as const;
    const { pair } = await RotatingCertificate.open({ store, need, clock: systemClock, log: silentLog, chance: 0 });
    return pair !== undefined;
  };
  t.ok(await isUsedFor(...subject.names));
  t.notOk(await isUsedFor('n1', '192.0.2.2'));
  t.notOk(await isUsedFor('n2', '192.0.2.1'));
});

void t.test('a damaged certificate or key counts as expired, so that the kubelet asks for a new one', async (t) => {
  const store = new CertificateStore(t.testdir(), 'kubelet-client');
  const { cert, key } = await createCa('n1', 1);
  const lines = (cert + key).trimEnd().split('\n');
  const withoutOneLine = lines.map((_, i) => lines.toSpliced(i, 1).join('\n'));
  const need = { nodeName: 'n1', use: 'client' } as const;
  for (const text of [...withoutOneLine, cert + (await createCa('other', 1)).key]) {
    writeFileSync(store.currentPath, text);
    const initial = await store.read(); // the kubeconfig names the stored file, too
    const options = { store, need, initial, clock: systemClock, log: silentLog, chance: 0 };
    t.equal((await RotatingCertificate.open(options)).pair, undefined);
    if (initial !== undefined) t.equal(lifetimeOf(initial).untilMs, 0);
  }
});

for (const [state, days, expected] of [
  ['valid', 0, ['node asks']],
  ['expired', 2, ['bootstrap asks', 'bootstrap closes']],
] as const) {
  void t.test(`the bootstrap credentials renew only an expired certificate: ${state}`, async (t) => {
    const initial = await createCa('n1', 1);
    const issued = { status: { certificate: btoa(initial.cert) } };
    const calls: string[] = [];
    const clientOf = (name: string) =>
      ({
        resource: () => ({ create: async () => calls.push(`${name} asks`), get: async () => issued }),
        close: async () => calls.push(`${name} closes`),
      }) as unknown as KubeClient;
    let nowMs = Date.now();
    const certificate = await RotatingCertificate.open({
      store: new CertificateStore(t.testdir(), 'kubelet-client'),
      need: { nodeName: 'n1', use: 'client' },
      initial,
      bootstrapClient: () => clientOf('bootstrap'),
      clock: { ...systemClock, machineMs: () => nowMs },
      log: silentLog,
      chance: 0,
    });
    nowMs += days * dayMs;
    await certificate.ask(clientOf('node'));
    t.strictSame(calls, expected);
  });
}
