import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { seededRandom } from '../../../base/random.ts';
import { jumpingClock } from '../../../base/testing/jumping-clock.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { createCa } from '../../../cluster/state/pki/certificate.ts';
import { eventually } from '../../../testing/eventually.ts';
import { CertificateStore } from './certificate-store.ts';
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
