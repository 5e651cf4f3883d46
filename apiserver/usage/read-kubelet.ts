import { readAtMost } from '../../base/http/read-at-most.ts';
import type { Clock } from '../../base/clock.ts';
import { timeoutSignal } from '../../base/time/timeout.ts';
import type { KubeletConnections } from '../kubelet/kubelet-connections.ts';
import { kubeletReading, type KubeletReading } from './kubelet-reading.ts';

/** a size limit in case a kubelet is faulty. It is enough for the metrics of ten thousand containers */
const answerBytesMax = 16 * 1024 * 1024;
const timeoutMs = 5_000;

/** Reads the resource usage of a node's containers from its kubelet. Rejects on a timeout. */
export async function readKubelet(kubelets: KubeletConnections, node: string, clock: Clock): Promise<KubeletReading> {
  const location = await kubelets.locate(node);
  const { statusCode, body } = await kubelets.ask(location, '/metrics/resource', {
    signal: timeoutSignal(timeoutMs),
  });
  const answer = await readAtMost(
    body as AsyncIterable<Uint8Array>,
    answerBytesMax,
    (bytesMax) => new Error(`the answer of ${node} is longer than ${bytesMax} bytes`),
  );
  if (statusCode !== 200) throw new Error(`the kubelet of ${node} answered ${statusCode}`);
  return kubeletReading(answer.toString(), clock.nowMs());
}
