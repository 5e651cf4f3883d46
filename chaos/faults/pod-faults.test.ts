import t from 'tap';
import { ApiError } from '../../client/types.ts';
import { faultKindOf } from './fault-table.ts';
import type { InjectionContext } from './injector.ts';

/** Returns a context in which `answer` handles every request for pods. */
const contextOf = (answer: (name?: string) => Promise<unknown>): InjectionContext =>
  ({
    client: { resource: () => ({ get: answer, delete: answer }) },
    web: { pods: answer },
    victims: ['a', 'b'],
    scheduled: { entry: {} },
  }) as unknown as InjectionContext;

const errors = [new ApiError(500, '', 'etcdserver: no leader'), new Error('connect ECONNREFUSED')];

for (const fault of ['pod-kill', 'pod-pause', 'pod-cut', 'kubelet-kill'] as const) {
  void t.test(`if an API call fails before ${fault} begins, the fault is postponed and the run goes on`, async (t) => {
    for (const error of errors) {
      const injecting = faultKindOf(fault).inject(contextOf(() => Promise.reject(error)));
      await t.rejects(injecting, { name: /^NotNowError$/, message: new RegExp(error.message) });
    }
  });
}

void t.test('pod-kill succeeds if any of its deletions does, because a retry would delete more pods', async (t) => {
  const context = contextOf(async (name) => (name === 'b' ? {} : Promise.reject(errors[0]!)));
  await t.resolves(faultKindOf('pod-kill').inject(context));
});

void t.test('kubelet-kill detects restarted containers even if its first pod list after the kill fails', async (t) => {
  const podsAfter = (restartCount: number) => [
    { metadata: { uid: 'u' }, spec: { nodeName: 'a' }, status: { containerStatuses: [{ restartCount }] } },
  ];
  const answers = [podsAfter(0), undefined, podsAfter(1)];
  const done = async () => undefined;
  const context = {
    client: { resource: () => ({ list: async () => ({ items: [] }) }) },
    cluster: { layout: { config: { timeouts: {} } }, killNode: done, startAndWait: done },
    web: { pods: async () => answers.shift() ?? Promise.reject(errors[0]!), untilNodeReady: done },
    victims: ['a'],
  } as unknown as InjectionContext;
  const injected = await faultKindOf('kubelet-kill').inject(context);
  t.equal(await injected.heal(), '1 containers did not survive the restart of their kubelet');
});
