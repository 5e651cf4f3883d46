/**
 * etcdctl must print the same with Kuorum as with etcd 3.7. Its output with etcd is recorded in answers/etcdctl-*.txt
 * (`KUORUM_REWRITE=1` regenerates these files).
 */
import t from 'tap';
import type { Test } from 'tap';
import { startEtcd } from '../../testing/etcd-process.ts';
import { findPeer } from '../../testing/peers.ts';
import { readAnswers, writeAnswers, type Transcripts } from './answers.ts';
import { etcdctlLines, typeLines } from './etcdctl-lines.ts';

t.setTimeout(700_000); // only catches hangs; busy machines are slow
const server = findPeer('etcd-3.7');
/** the oldest and the newest supported version of etcdctl */
const clients = { '3.4': 'etcdctl', '3.7': 'etcdctl-3.7' } as const;

async function runLinesOn(program: string, etcdctl: string, version: string): Promise<Transcripts> {
  const lines = etcdctlLines.filter(({ since }) => since === undefined || since <= version);
  const { urls, stop } = await startEtcd({ program, flags: ['--bcrypt-cost=4'] });
  try {
    return await typeLines(etcdctl, new URL(urls[0] ?? '').host, lines);
  } finally {
    await stop();
  }
}

function compare(t: Test, printed: Transcripts, expected: Transcripts): void {
  t.strictSame([...printed.keys()], [...expected.keys()], 'the same commands ran');
  for (const [name, text] of printed) t.strictSame(text, expected.get(name), name);
}

void t.test('etcdctl prints the output that was recorded with etcd', { jobs: 2 }, async (t) => {
  for (const [version, name] of Object.entries(clients)) {
    const etcdctl = findPeer(name);
    const file = `etcdctl-${version}`;
    const skip = etcdctl === undefined && `${name} not installed`;
    void t.test(`etcdctl ${version} against Kuorum`, { skip }, async (t) => {
      if (process.env['KUORUM_REWRITE'] === '1')
        writeAnswers(file, await runLinesOn(server ?? '', etcdctl ?? '', version));
      compare(t, await runLinesOn('kuorum', etcdctl ?? '', version), readAnswers(file));
    });
    // also check that real etcd still gives the recorded output; one etcdctl version is enough for that
    if (version !== '3.7') continue;
    const skipReason = skip || (server === undefined && 'etcd-3.7 not installed');
    void t.test(`etcdctl ${version} against etcd 3.7`, { skip: skipReason }, async (t) => {
      compare(t, await runLinesOn(server ?? '', etcdctl ?? '', version), readAnswers(file));
    });
  }
});
