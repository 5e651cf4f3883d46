import t from 'tap';
import { layoutOn } from '../members/testing/fake-machines.ts';
import { portAdvice } from './ports.ts';

void t.test("portAdvice's range covers the replicas of all machines", async (t) => {
  for (const own of ['b', 'w']) t.match(portAdvice(layoutOn(own, 'AAA b -w'), [], true), /\(6443 to 6485\)/);
});
