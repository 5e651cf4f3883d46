import { setImmediate as nextTurn } from 'node:timers/promises';
import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { ReloadedFile } from './reloaded-file.ts';

void t.test('a changed file takes effect only when admit() accepts it, and is retried until then', async (t) => {
  let text = 'old';
  let admitted = '';
  const file = new ReloadedFile({
    flag: 'keys',
    path: '',
    log: silentLog,
    reloads: false,
    read: () => text,
    parse: (each) => each.toUpperCase(),
    admit: (each) => (each === admitted ? Promise.resolve() : Promise.reject(new Error('not yet'))),
  });
  const look = async (): Promise<string> => {
    file.look();
    await nextTurn();
    return file.value;
  };
  text = 'new';
  t.equal(await look(), 'OLD');
  admitted = 'new';
  t.equal(await look(), 'NEW');
  text = 'dropped';
  await look();
  text = 'newest';
  admitted = 'dropped';
  t.equal(await look(), 'NEW', 'a pending edit is discarded when the file changes again');
});
