import t from 'tap';
import { missingRights } from './missing-rights.ts';

const many = (name: string, count: number): string[] => Array.from({ length: count }, (_, i) => `${name}${i}`);
const all = { verbs: ['*'], apiGroups: ['*'] };

void t.test('missingRights is fast for a rule that expands to a billion permissions', async (t) => {
  const rule = { verbs: many('v', 1000), apiGroups: many('g', 1000), resources: many('r', 1000) };
  const halves = [
    { ...all, resources: many('r', 500) },
    { ...all, resources: many('r', 1000).slice(500) },
  ];
  t.strictSame(missingRights([{ ...all, resources: ['*'] }], [rule]), []);
  t.strictSame(missingRights(halves, [rule]), [], 'covered by several rules together');
  const last = { ...rule, resources: [...rule.resources, 'secrets'] };
  t.not(missingRights(halves, [last]).length, 0, 'one uncovered resource is found');
});

void t.test('missingRights takes resourceNames and nonResourceURLs into account', async (t) => {
  const named = { verbs: ['get'], apiGroups: [''], resources: ['pods'], resourceNames: ['a'] };
  const urls = { verbs: ['get'], nonResourceURLs: ['/x/*'] };
  const unnamed = { verbs: ['get'], apiGroups: [''], resources: ['pods'] };
  t.strictSame(missingRights([named, urls], [named, { verbs: ['get'], nonResourceURLs: ['/x/y', '/x/z'] }]), []);
  t.strictSame(missingRights([named], [unnamed]), [unnamed], 'a rule for one name does not cover all names');
  t.strictSame(missingRights([named], [{ ...named, resourceNames: ['a', 'b'] }]), [{ ...named, resourceNames: ['b'] }]);
});
