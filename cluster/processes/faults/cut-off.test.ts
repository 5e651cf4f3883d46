import t from 'tap';
import { followCutOff, setCutOff } from './cut-off.ts';

void t.test('followCutOff works when the user has no inotify watches left', (t) => {
  const layout = { runDir: t.testdir() };
  const isCut = followCutOff(layout, 'replica-1', () => {
    throw new Error('ENOSPC: System limit for number of file watchers reached');
  });
  t.equal(isCut(), false);
  setCutOff(layout, 'replica-1', true);
  t.equal(isCut(), true);
  t.end();
});
