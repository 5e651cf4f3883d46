import type { Test } from 'tap';
import { startEtcd } from '../../testing/etcd-process.ts';
import type { Transcripts } from './answers.ts';
import type { ParityCase } from './parity-case.ts';
import { runCases } from './run-cases.ts';

/** Runs the cases on a new member. `program` is the path of a real etcd, or `kuorum`. */
export async function playCases(
  program: string,
  flags: readonly string[],
  played: readonly ParityCase[],
): Promise<Transcripts> {
  // use a low bcrypt cost, because the cases log in many times
  const { urls, stop } = await startEtcd({ program, flags: [...flags, '--bcrypt-cost=4'] });
  try {
    return await runCases(urls[0] ?? '', played);
  } finally {
    await stop();
  }
}

export function compareAnswers(
  t: Pick<Test, 'strictSame'>,
  transcripts: Transcripts,
  played: readonly ParityCase[],
  expected: Transcripts,
): void {
  for (const { name } of played) t.strictSame(transcripts.get(name), expected.get(name), name);
}
