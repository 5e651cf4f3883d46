/** e2e/api/authorization.peers.test.ts records the expected verdicts, and compares many more cases. */
import { readFileSync } from 'node:fs';
import t from 'tap';
import { startTestServer } from '../../testing/api-server.ts';
import { CasePlayer, differences, recordedFile, recordedSeeds, tokenFile } from './testing/play-cases.ts';

void t.test('generated policies and requests get the verdicts of kube-apiserver', async (t) => {
  const seeds = Array.from({ length: recordedSeeds }, (_, i) => i + 1);
  const recorded = readFileSync(recordedFile, 'utf8').split(/\r?\n/);
  const own = await startTestServer({ tokenFile: { name: 'tokens', text: tokenFile(seeds) } });
  const player = new CasePlayer(own.url, own.ca.cert);
  t.teardown(() => {
    player.close();
    return own.stop();
  });
  await player.prepare();
  for (const seed of seeds) {
    t.strictSame(differences(seed, await player.verdicts(seed), recorded[seed - 1]?.split(' ') ?? []), []);
  }
});
