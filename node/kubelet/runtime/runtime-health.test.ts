import t from 'tap';
import type { CriClient } from '../../cri/client.ts';
import type { RuntimeCondition } from '../../cri/types.ts';
import { runtimeHealth } from './runtime-health.ts';

const condition = (type: string, status = true): RuntimeCondition => ({ type, status, reason: 'R', message: 'M' });
const ready = [condition('RuntimeReady'), condition('NetworkReady')];
const cases: [name: string, conditions: RuntimeCondition[], notReady: string | undefined][] = [
  ['runtime and network are ready', ready, undefined],
  ['a warning', [...ready, condition('ContainerdHasNoDeprecationWarnings', false)], undefined],
  [
    'no network',
    [condition('RuntimeReady'), condition('NetworkReady', false)],
    'container runtime network not ready: NetworkReady=false reason:R message:M',
  ],
  [
    'no NetworkReady condition',
    ready.slice(0, 1),
    'container runtime network not ready: the runtime does not report NetworkReady',
  ],
  [
    'no RuntimeReady condition',
    ready.slice(1),
    'container runtime not ready: the runtime does not report RuntimeReady',
  ],
];
for (const [name, conditions, notReady] of cases) {
  void t.test(`runtimeHealth: ${name}`, async (t) => {
    const call = (method: string) => Promise.resolve(method === 'Status' ? { status: { conditions } } : { images: [] });
    t.equal((await runtimeHealth({ call } as unknown as CriClient)).notReady, notReady);
  });
}

void t.test('runtimeHealth keeps the last known features while the runtime is down', async (t) => {
  const features = { supplementalGroupsPolicy: true, handlers: new Map() };
  const cri = { call: () => Promise.reject(new Error('refused')) } as unknown as CriClient;
  t.hasStrict(await runtimeHealth(cri, features), { notReady: 'container runtime is down: refused', features });
});
