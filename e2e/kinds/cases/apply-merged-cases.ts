import type { KindCase } from '../kind-case.ts';
import { configMaps, type Json } from './apply-writer.ts';

export const data = (values: object): Json => ({ data: values });
/** Several managers apply to one object. */
export const applied: readonly KindCase[] = [
  configMaps.apply('apply creates', 'cm', data({ a: '1', b: '1' })),
  configMaps.apply('apply of the same values again', 'cm', data({ a: '1', b: '1' })),
  configMaps.apply('a second manager applies an equal value', 'cm', data({ a: '1' }), 'two'),
  configMaps.apply('the first manager omits a shared key', 'cm', data({ b: '1' })),
  configMaps.apply('the second manager omits that key, too', 'cm', data({}), 'two'),
  configMaps.apply('apply that conflicts with another manager', 'cm', data({ b: '2', c: '3' }), 'two'),
  configMaps.apply('apply with force', 'cm', data({ b: '2', c: '3' }), 'two&force=true'),
  configMaps.patch('a patch takes ownership of applied fields', 'cm', data({ c: '4', b: '5' }), 'three'),
  configMaps.apply('apply with two conflicting fields', 'cm', data({ b: '2', c: '3' }), 'two'),
  configMaps.patch('a patch with the current value changes nothing', 'cm', data({ c: '4' }), 'four'),
  configMaps.patch('a patch that removes a key with null', 'cm', data({ c: null }), 'five'),
  configMaps.apply('apply as a dry run', 'cm', data({ b: '9' }), 'six&force=true&dryRun=All'),
  configMaps.get('after the dry run', 'cm'),
  configMaps.apply('apply of nothing but a name', 'cm', {}, 'seven'),
  configMaps.apply('apply of an empty map', 'cm', data({}), 'eight'),
  configMaps.apply(
    'apply of finalizers',
    'cm',
    { metadata: { finalizers: ['example.com/b', 'example.com/a'] } },
    'fin',
  ),
  configMaps.apply(
    'apply of other finalizers',
    'cm',
    { metadata: { finalizers: ['example.com/c', 'example.com/a'] } },
    'gar',
  ),
  configMaps.apply('apply of fewer finalizers', 'cm', { metadata: { finalizers: ['example.com/b'] } }, 'fin'),
  configMaps.apply(
    'apply of labels',
    'cm',
    { metadata: { labels: { a: 'b', c: 'd' }, annotations: { x: 'y' } } },
    'lab',
  ),
  configMaps.apply('apply of other labels', 'cm', { metadata: { labels: { c: 'd' } } }, 'lab'),
  configMaps.apply(
    'apply with a stale resourceVersion',
    'cm',
    { metadata: { resourceVersion: '1' }, ...data({ z: '1' }) },
    'ver',
  ),
  configMaps.apply(
    'apply with a resourceVersion to a missing object',
    'versioned',
    { metadata: { resourceVersion: '1' }, ...data({ z: '1' }) },
    'ver',
  ),
  configMaps.apply('apply of another uid', 'cm', { metadata: { uid: '8f5e2a9c-0000-4000-8000-000000000000' } }, 'uid'),
  configMaps.apply(
    'apply with a uid to a missing object',
    'nouid',
    { metadata: { uid: '8f5e2a9c-0000-4000-8000-000000000000' } },
    'uid',
  ),
  configMaps.apply('apply of managed fields', 'cm', { metadata: { managedFields: [] } }, 'mf'),
  configMaps.patch('managed fields reset by an empty entry', 'cm', { metadata: { managedFields: [{}] } }),
  configMaps.get('the object after its managed fields were reset', 'cm'),
  configMaps.apply('apply after managed fields were reset', 'cm', data({ q: '1' }), 'again'),
  configMaps.patch('managed fields reset by an empty list', 'cm', { metadata: { managedFields: [] } }),
  configMaps.patch('a patch after managed fields were reset', 'cm', data({ r: '1' })),
  configMaps.patch('invalid managed fields in a patch are ignored', 'cm', {
    metadata: { managedFields: [{ manager: 'x', operation: 'Bad' }] },
    data: { s: '1' },
  }),
  configMaps.patch('valid managed fields in a patch are accepted', 'anon', {
    metadata: {
      managedFields: [
        {
          manager: 'x',
          operation: 'Update',
          apiVersion: 'v1',
          fieldsType: 'FieldsV1',
          fieldsV1: { 'f:data': { 'f:zz': {} } },
        },
      ],
    },
    data: { s: '1' },
  }),
  configMaps.patch('managed fields of a version that is not served', 'anon', {
    metadata: {
      managedFields: [
        {
          manager: 'x',
          operation: 'Update',
          apiVersion: 'v9',
          fieldsType: 'FieldsV1',
          fieldsV1: { 'f:data': { 'f:s': {} } },
        },
      ],
    },
    data: { t: '1' },
  }),
  configMaps.patch(
    'managed fields removed by a JSON patch',
    'owned',
    [
      { op: 'remove', path: '/metadata/managedFields' },
      { op: 'add', path: '/data', value: { a: 'b' } },
    ],
    'json',
    'application/json-patch+json',
  ),
];
