import { systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { nameSuffix } from '../../base/random.ts';
import { RestClient } from '../../client/rest-client.ts';
import { checkOf } from '../report/run-result.ts';
import type { Part, Run } from '../run.ts';
import type { WritesExpectation } from '../scenario/scenario.ts';
import { pause, secondsText, until } from '../waits.ts';
import { judgeSpans } from './judge-spans.ts';

const collection = '/api/v1/namespaces/kube-system/configmaps';
const periodMs = 50;
const timeoutMs = 2000;
const firstWriteMs = 30_000;

/** Repeatedly updates a dedicated ConfigMap, and measures the gaps between successful writes. */
export async function expectWrites(run: Run, { writesResumeWithinMs, place }: WritesExpectation): Promise<Part> {
  const rest = RestClient.of(run.cluster.layout.kubeconfig);
  const name = `kuorum-chaos-${nameSuffix(5)}`;
  const closing = new AbortController();
  /** the successful writes, each with its time on the monotonic clock and the last error before it */
  const writes: { atMs: number; error?: string }[] = [];
  let error: string | undefined;
  let count = 0;
  const write = async (): Promise<void> => {
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { count: String(++count) } };
    let answer = await rest.request('PUT', `${collection}/${name}`, { body, timeoutMs });
    if (answer.status === 404) answer = await rest.request('POST', collection, { body, timeoutMs });
    if (answer.status >= 300) throw new Error(`${answer.status} ${(answer.json as { message?: string }).message}`);
    writes.push({ atMs: systemClock.monotonicMs(), error });
    error = undefined;
  };
  const writing = (async () => {
    for (; !closing.signal.aborted; await pause(periodMs))
      await write().catch((reason: unknown) => (error = messageOf(reason)));
  })();
  const close = async (): Promise<void> => {
    closing.abort();
    await writing;
    await rest.request('DELETE', `${collection}/${name}`, { timeoutMs });
    await rest.close();
  };
  if (!(await until(() => writes.length > 0, firstWriteMs))) {
    closing.abort();
    throw new Error(`writes fail even without a fault: ${error}`);
  }
  const finish: Part['finish'] = async (faults) => {
    const seen = writes.length;
    const isOpen = !(await until(() => writes.length > seen, writesResumeWithinMs));
    const ends = [...writes.slice(1), ...(isOpen ? [{ atMs: systemClock.monotonicMs(), error }] : [])];
    const spans = ends.map((end, i) => ({
      what: 'no write succeeded',
      fromMs: writes[i]!.atMs - run.zeroMs,
      toMs: end.atMs - run.zeroMs,
      isOpen: isOpen && i === ends.length - 1,
      detail: end.error && `the last error: ${end.error}`,
    }));
    const { problems, longestMs } = judgeSpans(spans, faults, writesResumeWithinMs);
    const check = checkOf(`writes resume within ${secondsText(writesResumeWithinMs)}`, problems);
    return { ...check, place, measured: `the longest pause was ${secondsText(longestMs)}` };
  };
  return { finish, close };
}
