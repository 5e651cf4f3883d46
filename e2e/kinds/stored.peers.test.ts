/** A real kube-apiserver stores the objects of all cases. Our API server then reads them from the same etcd. */
import t from 'tap';
import { kinds } from '../../api/kinds/kinds.generated.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { allGroups } from './all-groups.ts';
import { differences } from './normalize.ts';
import { play } from './play.ts';
import { withRealServer } from './real-server.ts';

t.setTimeout(1_200_000);
const skip = skipUnlessInstalled('kube-apiserver', 'etcd');

const itemsOf = (list: object): KubeObject[] => (list as { items?: KubeObject[] }).items ?? [];

void t.test('objects that kube-apiserver has stored are read unchanged', { skip }, (t) =>
  withRealServer(async (send, store) => {
    for (const group of allGroups) if (group.server === undefined) await play(send, group);
    const ours = await startTestServer(store);
    try {
      for (const { info, stored } of kinds) {
        if (stored === false) continue;
        const path = `${info.group ? `/apis/${info.group}` : '/api'}/${info.version}/${info.resource}`;
        const found = itemsOf((await ours.admin.request('GET', path)).json);
        for (const expected of itemsOf((await send('GET', path)).json)) {
          const { uid, name, resourceVersion } = expected.metadata ?? {};
          const same = found.find(({ metadata }) => metadata?.uid === uid);
          const hasChanged = same !== undefined && same.metadata?.resourceVersion !== resourceVersion;
          if (!hasChanged) t.strictSame(differences(same, expected), [], `${path}/${name}`);
        }
      }
    } finally {
      await ours.stop();
    }
  }),
);
