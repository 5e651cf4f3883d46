import { sleep } from '../../../base/clock.ts';

interface CallFrame {
  readonly functionName: string;
  readonly url: string;
  /** line and column are zero-based */
  readonly lineNumber: number;
  readonly columnNumber: number;
}

/** V8's profile: https://chromedevtools.github.io/devtools-protocol/v8/Profiler/#type-Profile */
export interface CpuProfile {
  readonly nodes: readonly { readonly id: number; readonly callFrame: CallFrame }[];
  readonly samples: readonly number[];
  /** microseconds since the previous sample */
  readonly timeDeltas: readonly number[];
}

const inspector = 'http://127.0.0.1:9229/json';
const openTimeoutMs = 10_000;
const samplingUs = 200;

async function socketOf(pid: number): Promise<WebSocket> {
  process.kill(pid, 'SIGUSR1'); // makes Node.js open its inspector, always on the same port
  for (let waited = 0; waited < openTimeoutMs; waited += 100) {
    try {
      const [target] = (await (await fetch(inspector)).json()) as { webSocketDebuggerUrl: string }[];
      const socket = new WebSocket(target!.webSocketDebuggerUrl);
      await new Promise((resolve, reject) => {
        socket.addEventListener('open', resolve);
        socket.addEventListener('error', () => reject(new Error('the inspector does not answer')));
      });
      return socket;
    } catch {
      await sleep(100);
    }
  }
  throw new Error(`process ${pid} opened no inspector within ${openTimeoutMs} ms`);
}

/** Profiles a local Node.js process during `work`. Profile one at a time, because all inspectors use the same port. */
export async function profileOf(pid: number, work: () => Promise<unknown>): Promise<CpuProfile> {
  const socket = await socketOf(pid);
  let calls = 0;
  const call = <T>(method: string, params: object = {}): Promise<T> =>
    new Promise((resolve) => {
      const id = ++calls;
      const onMessage = ({ data }: MessageEvent): void => {
        const answer = JSON.parse(String(data)) as { id: number; result: T };
        if (answer.id !== id) return;
        socket.removeEventListener('message', onMessage);
        resolve(answer.result);
      };
      socket.addEventListener('message', onMessage);
      socket.send(JSON.stringify({ id, method, params }));
    });
  try {
    const { result } = await call<{ result: { value: unknown } }>('Runtime.evaluate', { expression: 'process.pid' });
    if (result.value !== pid)
      throw new Error(
        `cannot profile process ${pid}: process ${String(result.value)} holds the inspector's port, ${inspector}`,
      );
    await call('Profiler.enable');
    await call('Profiler.setSamplingInterval', { interval: samplingUs });
    await call('Profiler.start');
    await work();
    return (await call<{ profile: CpuProfile }>('Profiler.stop')).profile;
  } finally {
    socket.close();
  }
}
