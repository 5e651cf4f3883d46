import t from 'tap';
import { silentLog } from '../base/log.ts';
import { warnOfUnknownFields } from './warn-of-unknown-fields.ts';

function warnings(flag: Parameters<typeof warnOfUnknownFields>[0], document: object): unknown[] {
  const logged: unknown[] = [];
  warnOfUnknownFields(flag, document, { ...silentLog, warn: (fields: unknown) => void logged.push(fields) });
  return logged;
}

void t.test('a value of the wrong type causes a warning, and an empty key does not', (t) => {
  const flag = 'audit-policy-file';
  const rules = [{ level: 'None', users: 'jane', verbs: null, resources: ['events'] }];
  t.strictSame(warnings(flag, { omitManagedFields: 'false', rules }), [
    { flag, field: 'omitManagedFields', expected: 'boolean' },
    { flag, field: 'rules[0].users', expected: 'list' },
    { flag, field: 'rules[0].resources[0]', expected: 'map' },
  ]);
  t.strictSame(warnings('authentication-config', { jwt: [{ userValidationRules: 'false' }] }), [
    { flag: 'authentication-config', field: 'jwt[0].userValidationRules', expected: 'list' },
  ]);
  t.end();
});
