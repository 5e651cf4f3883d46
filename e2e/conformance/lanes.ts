/** Runs tests in parallel "lanes". Each e2e.test process gets a small batch, so an interruption loses few results. */

const batchTestsMax = 10;

export interface Lanes {
  readonly count: number;
  /** runs the tests one after another */
  readonly run: (names: readonly string[]) => Promise<void>;
  readonly isStopped: () => boolean;
}

async function runBatches(names: readonly string[], { count, run, isStopped }: Lanes): Promise<void> {
  let waiting = names;
  const lane = async (): Promise<void> => {
    while (waiting.length > 0 && !isStopped()) {
      // batches get smaller towards the end, so that the lanes finish at about the same time
      const size = count === 1 ? batchTestsMax : Math.ceil(waiting.length / count / 2);
      // take every n-th test: slow tests are adjacent in the list, and a batch of them would end long after the rest
      const batch = waiting.filter((_, i) => i % count === 0).slice(0, Math.min(size, batchTestsMax));
      waiting = waiting.filter((name) => !batch.includes(name));
      await run(batch);
    }
  };
  await Promise.all(Array.from({ length: count }, lane));
}

/** Runs most tests in parallel lanes, and then the serial tests one at a time. */
export async function runInLanes(names: readonly string[], lanes: Lanes): Promise<void> {
  // autoscaler tests also run alone, because the pods of one such test request most of a small cluster's CPU
  const isAlone = (name: string): boolean => /\[(Serial|Feature:HPA)\]/.test(name);
  await runBatches(
    names.filter((name) => !isAlone(name)),
    lanes,
  );
  await runBatches(names.filter(isAlone), { ...lanes, count: 1 });
}
