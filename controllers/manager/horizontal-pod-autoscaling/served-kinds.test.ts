import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import type { KubeClient } from '../../../client/types.ts';
import { ServedKinds } from './served-kinds.ts';

function kindsWith(available: readonly string[]): ServedKinds {
  const request = async (_method: string, path: string) => {
    const version = path.split('/')[3];
    if (version === undefined)
      return { versions: [{ version: 'v1' }, { version: 'v2' }], preferredVersion: { version: 'v2' } };
    if (!available.includes(version)) throw new Error(`${version} is unavailable`);
    return { groupVersion: `a.test/${version}`, resources: [{ kind: 'App', name: 'apps', namespaced: true }] };
  };
  return new ServedKinds({ request } as unknown as KubeClient, systemClock);
}

void t.test('ServedKinds uses an API group’s preferred version, or another one if that is unavailable', async (t) => {
  for (const available of [['v2', 'v1'], ['v2'], ['v1']]) {
    t.equal((await kindsWith(available).resourceOf('a.test', 'App')).version, available[0]);
    t.equal(await kindsWith(available).versionOf('a.test'), available[0]);
  }
  t.equal((await kindsWith(['v2']).resourceOf('a.test', 'app')).kind, 'App');
  await t.rejects(kindsWith([]).versionOf('a.test'), { message: 'v2 is unavailable' });
});
