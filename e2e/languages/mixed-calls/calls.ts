// Calls the API with the official Node.js client, ten calls per round.
// The arguments are the number of rounds and the sizes of the objects.
import { deepStrictEqual } from 'node:assert';
import { CoreV1Api, KubeConfig, Watch, type V1ConfigMap } from '@kubernetes/client-node';
import { print } from '../../../base/print.ts';

const config = new KubeConfig();
config.loadFromDefault();
const api = config.makeApiClient(CoreV1Api);
const [rounds = 0, ...sizes] = process.argv.slice(2).map(Number);
const namespace = 'default';

function firstOfWatch(fieldSelector: string): Promise<V1ConfigMap> {
  return new Promise((resolve, reject) => {
    const path = `/api/v1/namespaces/${namespace}/configmaps`;
    const leave = (_: string, first: V1ConfigMap): void => {
      resolve(first);
      void started.then((watch) => watch.abort());
    };
    const started = new Watch(config).watch(path, { fieldSelector }, leave, reject);
  });
}

for (let i = 0; i < rounds; i++) {
  const name = `node-${i}`;
  const size = sizes[i % sizes.length] ?? 0;
  const fieldSelector = `metadata.name=${name}`;
  let body: V1ConfigMap = { metadata: { name }, data: { a: 'a'.repeat(size) } };
  body = await api.createNamespacedConfigMap({ namespace, body });
  for (const letter of 'bcde') {
    body.data = { a: letter.repeat(size) };
    body = await api.replaceNamespacedConfigMap({ name, namespace, body });
  }
  await api.patchNamespacedConfigMap({ name, namespace, body: [{ op: 'add', path: '/data/b', value: 'b' }] });
  const wanted = { a: 'e'.repeat(size), b: 'b' };
  deepStrictEqual((await api.readNamespacedConfigMap({ name, namespace })).data, wanted);
  deepStrictEqual((await api.listNamespacedConfigMap({ namespace, fieldSelector })).items[0]?.data, wanted);
  deepStrictEqual((await firstOfWatch(fieldSelector)).data, wanted);
  await api.deleteNamespacedConfigMap({ name, namespace });
}
print(`${rounds * 10} calls`);
