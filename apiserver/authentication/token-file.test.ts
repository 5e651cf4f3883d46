import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { TokenFile } from './token-file.ts';

void t.test('TokenFile refuses a quoted field that does not end with its quote', (t) => {
  for (const line of ['t,bob,7,"dev', 't,bob,7, "dev,ops', 't,bob,7,"dev"ops', 't,bob,7,"dev""', '"t,bob,7']) {
    const message = 'tokens.csv, line 1: a field that starts with a quote must end with one';
    t.throws(() => new TokenFile(line, 'tokens.csv'), { message }, line);
  }
  const user = new TokenFile('a"b, "c ""d""" ,7,"dev, ops" ').authenticateToken('a"b');
  t.strictSame(user, { name: 'c "d"', uid: '7', groups: ['dev', 'ops'] });
  t.end();
});

void t.test('TokenFile warns of extra columns and repeated tokens, without logging a token', (t) => {
  const logged: unknown[] = [];
  const log = { ...silentLog, warn: (fields: unknown) => void logged.push(fields) };
  const file = new TokenFile('a,x,1,g1,g2\nb,y,2,g,\nb,z,3\n', 'tokens.csv', log);
  t.strictSame(logged, [{ at: 'tokens.csv, line 1' }, { at: 'tokens.csv, line 3' }]);
  t.strictSame(file.authenticateToken('a')?.groups, ['g1']);
  t.equal(file.authenticateToken('b')?.name, 'z');
  t.end();
});
