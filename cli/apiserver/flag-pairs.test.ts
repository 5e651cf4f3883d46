import t from 'tap';
import { readRuntimeConfig } from '../../apiserver/registry/runtime-config.ts';
import { readFeatureGates } from './feature-gates.ts';
import { readFeatureGates as readEtcdGates } from '../etcd/feature-gates.ts';

const flags: [name: string, key: string, read: (pair: string) => unknown][] = [
  ['--runtime-config', 'api/beta', (pair) => readRuntimeConfig([pair])],
  ["kube-apiserver's --feature-gates", 'AllBeta', (pair) => readFeatureGates([pair])],
  ["etcd's --feature-gates", 'InitialCorruptCheck', (pair) => readEtcdGates(pair)],
];
for (const [name, key, read] of flags) {
  void t.test(`${name} reads everything after the first "=" as the value`, async (t) => {
    t.doesNotThrow(() => read(`${key}=true`));
    t.throws(() => read(`${key}=true=false`), /invalid value/);
  });
}
