import { Session } from 'node:inspector/promises';

/** tap's async hooks. We do not count them, because they run for every asynchronous call. */
const functionsOfTap: ReadonlySet<string> = new Set(['init', 'debug', 'destroy']);

export interface CallCount {
  readonly name: string;
  readonly times: number;
}

/**
 * Returns the function that this thread calls most often during `work`. Processing an object takes a call per field, so
 * a low count shows that a worker thread processed it. That is more reliable than measuring time.
 */
export async function mostCalled(work: () => Promise<unknown>): Promise<CallCount> {
  const session = new Session();
  session.connect();
  try {
    await session.post('Profiler.enable');
    await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: false });
    await work();
    const { result } = await session.post('Profiler.takePreciseCoverage');
    const functions = result
      .filter(({ url }) => url !== '' && !url.startsWith('node:') && !url.includes('node_modules'))
      .flatMap((script) => script.functions)
      .filter(({ functionName }) => !functionsOfTap.has(functionName))
      .map(({ functionName, ranges }) => ({ name: functionName, times: ranges[0]?.count ?? 0 }));
    return functions.reduce((most, next) => (next.times > most.times ? next : most), { name: '', times: 0 });
  } finally {
    session.disconnect();
  }
}
