import t from 'tap';
import { cleanedStatus } from './plan.ts';

const now = '2026-01-02T00:00:00Z';
const report = (apiServerID: string, encodingVersion: string) => ({ apiServerID, encodingVersion });

void t.test('cleanedStatus keeps only the entries of live API servers', (t) => {
  const known = [report('one', 'v1'), report('two', 'v2')];
  const differing = { type: 'AllEncodingVersionsEqual', status: 'False', reason: 'R', lastTransitionTime: 'before' };
  const clean = (...servers: string[]) =>
    cleanedStatus({ status: { storageVersions: known, conditions: [differing] } }, new Set(servers), now);
  t.equal(clean('one', 'two', 'three'), undefined);
  t.equal(clean('three'), 'delete');
  t.hasStrict(clean('two'), {
    storageVersions: [report('two', 'v2')],
    commonEncodingVersion: 'v2',
    conditions: [{ status: 'True', reason: 'CommonEncodingVersionSet', lastTransitionTime: now }],
  });
  t.equal(cleanedStatus({}, new Set(), now), undefined, 'no server has reported yet');
  t.end();
});
