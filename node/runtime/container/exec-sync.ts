import type { Readable } from 'node:stream';
import type { Clock } from '../../../base/clock.ts';
import { startTimeout } from '../../../base/time/timeout.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import type { ExecSyncResponse } from '../../cri/types.ts';
import { ExecProcess, type ExecRequest } from './exec-process.ts';

/** Output beyond this size is dropped, as in containerd. */
const outputBytesMax = 16 * 1024 * 1024;

async function collected(stream: Readable): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    const wanted = chunk.subarray(0, outputBytesMax - bytes);
    if (wanted.length > 0) chunks.push(wanted);
    bytes += wanted.length;
  }
  return Buffer.concat(chunks);
}

/** Runs a command and waits for its exit. Kills it if it takes longer than `timeoutMs`; 0 means no limit. */
export async function execSync(
  request: Omit<ExecRequest, 'hasTerminal' | 'hasInput'>,
  timeoutMs: number,
  clock: Clock,
): Promise<ExecSyncResponse> {
  const process = await ExecProcess.start({ ...request, hasTerminal: false, hasInput: false });
  let isLate = false;
  const kill = (): void => {
    isLate = true;
    void process.kill();
  };
  const cancel = timeoutMs > 0 ? startTimeout(timeoutMs, kill, clock) : () => {};
  try {
    const [exitCode, stdout, stderr] = await Promise.all([
      process.exitCode,
      collected(process.stdout),
      collected(process.stderr),
    ]);
    if (!isLate) return { stdout, stderr, exitCode };
  } catch (error) {
    if (!isLate) throw new Error(`failed to exec in container: ${(error as Error).message}`, { cause: error });
  } finally {
    cancel();
  }
  const text = `failed to exec in container: timeout ${timeoutMs / 1000}s exceeded: context deadline exceeded`;
  throw new GrpcError(grpcCode.deadlineExceeded, text);
}
