import t from 'tap';
import { layoutOn } from '../members/testing/fake-machines.ts';
import { findMachines } from './find-machines.ts';

void t.test('findMachines refuses a cluster of one machine', async (t) => {
  const dataDir = t.testdir();
  await t.rejects(findMachines(layoutOn('a', 'A', dataDir), []), { message: /has no other machine/ });
});
