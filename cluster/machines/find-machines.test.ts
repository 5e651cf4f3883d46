import t from 'tap';
import { layoutOn } from '../members/testing/fake-machines.ts';
import { findMachines } from './find-machines.ts';

void t.test('findMachines tells a missing address file from a cluster of one machine', async (t) => {
  const dataDir = t.testdir();
  await t.rejects(findMachines(layoutOn('a', 'A', dataDir), []), { message: /has no other machine/ });
  await t.rejects(findMachines(layoutOn('a', 'A B', dataDir), []), { message: /addresses\.json is missing/ });
});
