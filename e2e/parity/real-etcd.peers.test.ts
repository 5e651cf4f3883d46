/** Runs the cases of parity.test.ts against real etcd releases, and against Kuorum with the grpc-js server. */
import t from 'tap';
import { findPeer } from '../../testing/peers.ts';
import { allCases } from './all-cases.ts';
import { readAnswers } from './answers.ts';
import type { ParityCase } from './parity-case.ts';
import { compareAnswers, playCases } from './play-cases.ts';

t.setTimeout(700_000); // only catches hangs; busy machines are slow
const cases = Object.values(allCases).flat();
const answers = new Map(Object.keys(allCases).flatMap((name) => [...readAnswers(name)]));

/** True if a case applies to this minor version of etcd. It does not apply to versions before its `since`. */
const isOn = ({ since }: ParityCase, line: string): boolean => since === undefined || since <= line;

for (const [line, name] of Object.entries({ '3.7': 'etcd-3.7', '3.6': 'etcd-3.6', '3.4': 'etcd' })) {
  const program = findPeer(name);
  const skip = program === undefined && `${name} not installed`;
  void t.test(`etcd ${line} gives the recorded answers`, { skip }, async (t) => {
    const played = cases.filter((one) => isOn(one, line));
    compareAnswers(t, await playCases(program ?? '', [], played), played, answers);
  });
}

void t.test('Kuorum with --grpc-server=grpc-js gives the same answers', async (t) => {
  const transcripts = await playCases('kuorum', ['--grpc-server=grpc-js'], cases);
  const alike = cases.filter(({ differs, byLibrary }) => differs === undefined && !byLibrary);
  compareAnswers(t, transcripts, alike, answers);
});
