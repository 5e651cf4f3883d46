/**
 * `node e2e/side-by-side/matrix.ts [--seed 1] [--steps 6]`: the store, the API server and the controllers can each
 * come from Kuorum or from upstream. This script runs the same user actions on all eight combinations, and prints
 * whether each reaches the same state as Kubernetes. Needs `npm run peers -- kubernetes` and etcd. With `--nodes`, it
 * tests the four combinations of kubelet and Service proxy instead.
 */
import { scriptFlags } from '../../base/testing/script-flags.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { seededRandom } from '../../base/random.ts';
import { makers } from '../testing/maker.ts';
import { nameOf, printRow } from './print-row.ts';
import { allOf, startMixedCluster, type Parts } from './mixed-cluster.ts';
import { printNodeMatrix } from './node-matrix.ts';
import { differences, settledState, type State } from './settled-state.ts';
import { namespace, prepare, randomActions } from './user-actions.ts';

const { values } = scriptFlags(import.meta.url, {
  options: {
    seed: { type: 'string', default: '1' },
    steps: { type: 'string', default: '6' },
    nodes: { type: 'boolean', default: false },
  },
});
const nodeCount = 2;
const quietMs = 3_000;
const timeoutMs = 60_000;

/**
 * Returns the state once it has settled and `isWanted` accepts it. After the timeout, any settled state is returned.
 */
async function stateOf(read: () => Promise<State>, isWanted: (state: State) => boolean): Promise<State> {
  const endMs = systemClock.monotonicMs() + timeoutMs;
  let before = '';
  let sinceMs = 0;
  for (;;) {
    const state = await read();
    const nowMs = systemClock.monotonicMs();
    if (JSON.stringify(state) !== before) {
      before = JSON.stringify(state);
      sinceMs = nowMs;
    }
    if (nowMs - sinceMs >= quietMs && (isWanted(state) || nowMs >= endMs)) return state;
    await sleep(quietMs / 10);
  }
}

/**
 * Runs the actions on a new cluster, and returns its state at the start and after each action. `wanted` holds the
 * expected states, which were recorded on another cluster.
 */
async function play(parts: Parts, wanted?: readonly State[]): Promise<State[]> {
  const cluster = await startMixedCluster(parts, nodeCount);
  try {
    const { admin } = cluster;
    const states: State[] = [];
    await prepare(admin);
    const actions = randomActions(seededRandom(Number(values.seed)), Number(values.steps), nodeCount);
    for (const action of [undefined, ...actions]) {
      await action?.run(admin);
      const like = wanted?.[states.length];
      const read = (): Promise<State> => settledState(admin, namespace);
      states.push(await stateOf(read, (state) => like === undefined || differences(state, like).length === 0));
    }
    return states;
  } finally {
    await cluster.stop();
  }
}

/** Prints a line for each cluster. Returns the number of clusters whose states differed from Kubernetes'. */
async function printMatrix(): Promise<number> {
  const mixes = makers.flatMap((store) =>
    makers.flatMap((apiserver) => makers.map((controllers) => ({ store, apiserver, controllers }))),
  );
  const wanted = await play(allOf('kubernetes'));
  printRow('store', 'API server', 'controllers, scheduler', 'result');
  let failed = 0;
  for (const parts of mixes) {
    const { store, apiserver, controllers } = parts;
    const found = await play(parts, wanted).then(
      (states) =>
        states.flatMap((state, step) => differences(state, wanted[step]).map((line) => `step ${step}: ${line}`)),
      (error: unknown) => [String(error)],
    );
    const names = [
      nameOf(store, 'etcd'),
      nameOf(apiserver, 'kube-apiserver'),
      nameOf(controllers, 'kube-controller-…'),
    ];
    printRow(...names, found.length === 0 ? 'ok' : `${found.length} differences`);
    for (const line of found) printRow(`  ${line}`);
    if (found.length > 0) failed++;
  }
  return failed;
}

const failed = await (values.nodes ? printNodeMatrix() : printMatrix());
process.exitCode = failed === 0 ? 0 : 1;
