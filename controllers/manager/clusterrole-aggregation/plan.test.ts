import t from 'tap';
import type { ClusterRole } from '../../../api/types/rbac-v1.ts';
import { aggregatedRules } from './plan.ts';

const role = (name: string, fields: object): ClusterRole => ({ metadata: { name, labels: { to: 'all' } }, ...fields });
const aggregationRule = { clusterRoleSelectors: [{ matchLabels: { to: 'all' } }] };
const rule = { verbs: ['get'], apiGroups: [''], resources: ['pods'] };

void t.test('aggregatedRules accepts roles with missing fields', (t) => {
  const all = [role('a', { rules: [rule] }), role('b', { rules: null }), role('c', { rules: [rule] })];
  t.strictSame(
    aggregatedRules(role('sum', { aggregationRule, rules: null }), all),
    [rule],
    'null rules and duplicates are skipped',
  );
  t.equal(
    aggregatedRules(role('sum', { aggregationRule, rules: [rule] }), all),
    undefined,
    'no update if the rules are up to date',
  );
  t.equal(aggregatedRules(role('none', { aggregationRule, rules: null }), []), undefined, 'null equals an empty list');
  t.equal(aggregatedRules(role('plain', { rules: [rule] }), all), undefined);
  t.end();
});
