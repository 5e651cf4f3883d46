import t from 'tap';
import { systemClock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { nextTurn } from '../../base/time/slices.ts';
import { certificateSigningRequests, podCertificateRequests } from '../../client/resources.ts';
import type { KubeObject } from '../../client/types.ts';
import { defaultSettings } from './controller-context.ts';
import { csrCleanerController } from './csr-cleaner/controller.ts';
import { podCertificateCleanerController } from './pod-certificate-cleaner/controller.ts';
import { FakeInformers } from './testing/fake-informers.ts';

for (const [ref, cleanerOf] of [
  [certificateSigningRequests, csrCleanerController],
  [podCertificateRequests, podCertificateCleanerController],
] as const) {
  void t.test(`a failed deletion does not keep other old ${ref.resource}`, async (t) => {
    const informers = new FakeInformers();
    for (const name of ['a', 'b'])
      informers.set<KubeObject>(ref, { metadata: { name, creationTimestamp: '2020-01-01T00:00:00Z' } });
    const tried: string[] = [];
    const refuse = async (name: string): Promise<void> => {
      tried.push(name);
      throw new Error('a webhook denied the request');
    };
    const client = { resource: () => ({ delete: refuse }) };
    const cleaner = cleanerOf({
      informers,
      client,
      settings: defaultSettings,
      clock: systemClock,
      log: silentLog,
    } as never);
    cleaner.start();
    await nextTurn();
    await cleaner.stop();
    t.strictSame(tried, ['a', 'b']);
  });
}
