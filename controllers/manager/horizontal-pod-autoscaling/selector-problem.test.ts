import t from 'tap';
import { parseLabelSelector } from '../../../api/meta/labels.ts';
import { AutoscalerSelectors } from './selector-problem.ts';

void t.test('autoscalers of one namespace conflict until all but one are deleted', (test) => {
  const selectors = new AutoscalerSelectors();
  for (const key of ['shop/a', 'shop/b', 'other/c']) selectors.set(key, parseLabelSelector('app=web'));
  const conflict = () => selectors.conflictOf('shop/a', 'app=web', [{ metadata: { labels: { app: 'web' } } }]);
  test.equal(conflict()?.why, 'pods by selector app=web are controlled by more than one HPA (e.g. [shop/a shop/b])');
  selectors.forget('shop/b');
  test.equal(conflict(), undefined);
  test.end();
});
