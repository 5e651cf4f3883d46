import t from 'tap';
import { quantityList } from '../../../api/meta/quantity-list.ts';
import { countedResource, plannedStatus } from './plan.ts';

void t.test('plannedStatus returns a quota’s new status only if it has changed', (t) => {
  const spec = { hard: { pods: '5', 'requests.cpu': '1' } };
  const counted = quantityList({ pods: '2', 'requests.cpu': '300m' });
  t.strictSame(plannedStatus({ spec }, counted), { hard: spec.hard, used: { pods: '2', 'requests.cpu': '300m' } });
  const status = { hard: { pods: '5', 'requests.cpu': '1000m' }, used: { pods: '2', 'requests.cpu': '0.3' } };
  t.equal(plannedStatus({ spec, status }, counted), undefined, 'a different notation is not a change');
  const more = { hard: spec.hard, used: { pods: '1', 'requests.cpu': '1', secrets: '4' } };
  t.strictSame(plannedStatus({ spec, status: more }, quantityList({ pods: '2' }))?.used, {
    pods: '2',
    'requests.cpu': '1',
  });
  t.end();
});

void t.test('countedResource parses quota keys such as count/deployments.apps', (t) => {
  t.strictSame(countedResource('count/deployments.apps'), { group: 'apps', resource: 'deployments' });
  t.strictSame(countedResource('count/crontabs.stable.example.com'), {
    group: 'stable.example.com',
    resource: 'crontabs',
  });
  t.strictSame(countedResource('count/secrets'), { group: '', resource: 'secrets' });
  t.strictSame(countedResource('secrets'), { group: '', resource: 'secrets' });
  t.equal(countedResource('requests.cpu'), undefined);
  t.end();
});
