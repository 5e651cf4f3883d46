import { changed, ResourceCases, type Changes, type KindCase, type KindGroup } from '../kind-case.ts';
import { unstableServer } from './unstable-server.ts';

const versions = new ResourceCases('/apis/internal.apiserver.k8s.io/v1alpha1/storageversions');

const report = {
  apiServerID: 'one',
  encodingVersion: 'a.io/v1',
  decodableVersions: ['a.io/v1', 'a.io/v1beta1'],
  servedVersions: ['a.io/v1'],
};
const condition = { type: 'AllEncodingVersionsEqual', status: 'True', reason: 'Because', message: 'm' };
const status = { storageVersions: [report], commonEncodingVersion: 'a.io/v1', conditions: [condition] };
const first = 'storageVersions.0';

const reported = (title: string, changes: Changes): KindCase =>
  versions.patch(title, 'a.io.cakes', { status: changed(status, changes) }, 'status');

export const storageVersionGroup: KindGroup = {
  name: 'storage-versions',
  server: unstableServer,
  cases: [
    versions.create('version', { metadata: { name: 'a.io.cakes' }, status }),
    ...Object.entries({ 'without a group': 'cakes', 'of a bad group': 'A_.cakes', 'of a bad resource': 'a.io.1_' }).map(
      ([title, name]) => versions.create(`version ${title}`, { metadata: { name } }),
    ),
    ...Object.entries<Changes>({
      'is reported': {},
      'is agreed on, but commonEncodingVersion is missing': { commonEncodingVersion: null },
      'is agreed on, but commonEncodingVersion differs': { commonEncodingVersion: 'a.io/v2' },
      'differs between servers': {
        'storageVersions.1': { ...report, apiServerID: 'two', encodingVersion: 'a.io/v1beta1' },
      },
      'is reported twice': { 'storageVersions.1': report },
      'is malformed': { [`${first}.encodingVersion`]: 'a/b/c', commonEncodingVersion: 'a/b/c' },
      'has a bad group': { [`${first}.encodingVersion`]: 'A_/1', commonEncodingVersion: 'A_/1' },
      'has empty parts': { [`${first}.decodableVersions`]: ['a.io/v1', '/', ''] },
      'is not decodable': { [`${first}.decodableVersions`]: ['a.io/v2'] },
      'has no decodableVersions': { [`${first}.decodableVersions`]: undefined },
      'has a bad server ID': { [`${first}.apiServerID`]: 'A_' },
      'has bad conditions': {
        conditions: [condition, { type: 'a b', status: '', reason: '', message: '' }, condition],
      },
      'has no reports': { storageVersions: [], commonEncodingVersion: null },
    }).map(([title, changes]) => reported(`version ${title}`, changes)),
    versions.patch('version gets a label', 'a.io.cakes', { metadata: { labels: { a: 'b' } }, status: null }),
    versions.table('version as a table', 'a.io.cakes'),
    reported('version of many servers', {
      storageVersions: ['one', 'two', 'three', 'four', 'five'].map((apiServerID) => ({ ...report, apiServerID })),
    }),
    versions.table('version of many servers as a table', 'a.io.cakes'),
    versions.delete('version is deleted', 'a.io.cakes'),
  ],
};
