/**
 * Compares our authorization with that of the real kube-apiserver.
 * KUORUM_REWRITE=1 records kube-apiserver's verdicts for the first few seeds, for tests that run without it.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import {
  CasePlayer,
  casesPerSeed,
  differences,
  recordedFile,
  recordedSeeds,
  tokenFile,
} from '../../apiserver/authorization/testing/play-cases.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { startTlsEtcd } from '../../testing/etcd-process.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';
import { startKubeApiserver } from '../../testing/api-server-process.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(1_800_000); // only catches a hang; busy machines are slow
const cases = Number(process.env['KUORUM_CASES'] ?? 20_000);
const firstSeed = Number(process.env['KUORUM_SEED'] ?? 1);
const seeds = Array.from({ length: Math.ceil(cases / casesPerSeed) }, (_, i) => firstSeed + i);

async function realPlayer(t: Test): Promise<CasePlayer> {
  const folder = temporaryFolder(t);
  const store = await startTlsEtcd(folder, findPeer('etcd') ?? 'kuorum');
  t.teardown(() => store.stop());
  writeFileSync(join(folder, 'tokens.csv'), tokenFile(seeds));
  const real = await startKubeApiserver({
    program: findPeer('kube-apiserver') ?? '',
    folder,
    etcdServers: store.urls,
    etcdCertificates: store.certificates,
    flags: ['--token-auth-file=tokens.csv', '--enable-admission-plugins=NodeRestriction'],
  });
  t.teardown(() => real.stop());
  return new CasePlayer(real.url, readFileSync(real.caFile, 'utf8'));
}

void t.test(
  `${cases} generated cases get the same verdicts`,
  { skip: skipUnlessInstalled('kube-apiserver') },
  async (t) => {
    const own = await startTestServer({ tokenFile: { name: 'tokens', text: tokenFile(seeds) } });
    t.teardown(() => own.stop());
    const real = await realPlayer(t);
    const ours = new CasePlayer(own.url, own.ca.cert);
    t.teardown(() => [ours, real].forEach((player) => player.close()));
    await Promise.all([ours.prepare(), real.prepare()]);
    const found: string[] = [];
    const verdicts: string[][] = [];
    for (const seed of seeds) {
      const [ourVerdicts, realVerdicts] = await Promise.all([ours.verdicts(seed), real.verdicts(seed)]);
      found.push(...differences(seed, ourVerdicts, realVerdicts));
      verdicts.push(realVerdicts);
    }
    if (process.env['KUORUM_REWRITE'] === '1' && firstSeed === 1) {
      const lines = verdicts.slice(0, recordedSeeds).map((each) => `${each.join(' ')}\n`);
      writeFileSync(recordedFile, lines.join(''));
    }
    for (const difference of found) t.comment(difference);
    t.equal(found.length, 0, 'no differences');
    const refused = verdicts.flat().filter((verdict) => verdict === '403' || verdict === 'no').length;
    t.ok(refused > cases * 0.2 && refused < cases * 0.8, `both outcomes are common: ${refused} refusals`);
  },
);
