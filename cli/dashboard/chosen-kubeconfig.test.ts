import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { chosenKubeconfigs } from './chosen-kubeconfig.ts';

void t.test('chosenKubeconfigs prefers the kubeconfig that the user has named', (t) => {
  const folder = t.testdir({ own: 'contexts: [{ name: kuorum, context: {} }]' });
  mkdirSync(join(folder, 'home'));
  const own = join(folder, 'own');
  const home = { HOME: join(folder, 'home') };
  t.strictSame(chosenKubeconfigs('/a', own, { ...home, KUBECONFIG: '/b' }), ['/a'], '--kubeconfig');
  t.strictSame(chosenKubeconfigs(undefined, own, { ...home, KUBECONFIG: '/b' }), ['/b'], 'KUBECONFIG');
  t.strictSame(chosenKubeconfigs(undefined, own, home), [own], "this folder's cluster");
  t.strictSame(
    chosenKubeconfigs(undefined, undefined, home),
    [join(home.HOME, '.kube', 'config')],
    "kubectl's default kubeconfig",
  );
  t.strictSame(chosenKubeconfigs(undefined, own, home, 'kuorum'), [own]);
  t.strictSame(chosenKubeconfigs(undefined, own, home, 'staging'), [join(home.HOME, '.kube', 'config')]);
  t.end();
});
