/**
 * Runs the parity cases against Kuorum.
 * The expected answers in answers/ come from a real etcd; real-etcd.peers.test.ts verifies them against etcd.
 */
import { readFileSync } from 'node:fs';
import t from 'tap';
import { grpcServerFrom } from '../../store/etcd/options/grpc-server-choice.ts';
import { findPeer } from '../../testing/peers.ts';
import { allCases } from './all-cases.ts';
import { readAnswers, writeAnswers, type Transcripts } from './answers.ts';
import type { ParityCase } from './parity-case.ts';
import { compareAnswers, playCases } from './play-cases.ts';

t.setTimeout(700_000); // only catches hangs; busy machines are slow
const cases = Object.values(allCases).flat();
/** the etcd release from which the answers were recorded */
const current = 'etcd-3.7';
const rewrite = process.env['KUORUM_REWRITE'] === '1';
/** the file with Kuorum's answers for the cases in which it differs on purpose */
const differing = 'of-kuorum';

const pick = (transcripts: Transcripts, picked: readonly ParityCase[]): Transcripts =>
  new Map(picked.map(({ name }) => [name, transcripts.get(name) ?? []]));

async function rewriteAnswers(): Promise<void> {
  const program = findPeer(current);
  if (program === undefined) throw new Error(`${current} is not installed: run \`npm run peers\``);
  const transcripts = await playCases(program, [], cases);
  for (const [name, group] of Object.entries(allCases)) writeAnswers(name, pick(transcripts, group));
  const ours = cases.filter(({ differs }) => differs !== undefined);
  writeAnswers(differing, await playCases('kuorum', [], ours));
}

if (rewrite) await rewriteAnswers();
const answers = new Map(Object.keys(allCases).flatMap((name) => [...readAnswers(name)]));
const ownAnswers = readAnswers(differing);

void t.test('the cases have unique names and recorded answers', async (t) => {
  t.equal(new Set(cases.map(({ name }) => name)).size, cases.length);
  t.strictSame([...answers.keys()].sort(), cases.map(({ name }) => name).sort());
  t.comment(`${cases.length} cases`);
});

void t.test('each intended difference from etcd is listed in docs/reference/divergence.md', async (t) => {
  const page = readFileSync('docs/reference/divergence.md', 'utf8');
  for (const { name, differs } of cases)
    if (differs !== undefined) t.ok(page.includes(`- ${differs}`), `${name}: ${differs}`);
});

void t.test('Kuorum answers like etcd', async (t) => {
  const isOtherLibrary = grpcServerFrom(process.env) === 'grpc-js';
  const transcripts = await playCases('kuorum', [], cases);
  const alike = cases.filter(({ differs, byLibrary }) => differs === undefined && !(byLibrary && isOtherLibrary));
  const other = cases.filter(({ differs }) => differs !== undefined);
  compareAnswers(t, transcripts, alike, answers);
  compareAnswers(t, transcripts, other, ownAnswers);
  for (const { name } of other)
    t.strictNotSame(transcripts.get(name), answers.get(name), `${name}: the answer differs from that of etcd`);
});
