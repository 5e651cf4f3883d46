import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import type { Diagnosis } from '../../diagnosis/diagnosis.ts';
import { startCluster } from '../../library/start-cluster.ts';
import { buildOnce, kuorum } from '../../testing/local-cluster.ts';

t.setTimeout(600_000); // busy machines are slow

const object = (apiVersion: string, kind: string, path: string, fields: object = {}, labels = {}) => {
  const [name, namespace] = path.split('/').reverse();
  return { apiVersion, kind, metadata: { name, namespace, labels }, ...fields };
};
const template = (app: string, spec: object) => ({
  metadata: { labels: { app } },
  spec: { containers: [{ name: 'main', image: 'web:1', ports: [{ containerPort: 8080, name: 'http' }] }], ...spec },
});
const deployment = (path: string, spec = {}, replicas = 1) => {
  const app = path.split('/')[1] ?? '';
  return object('apps/v1', 'Deployment', path, {
    spec: { replicas, selector: { matchLabels: { app } }, template: template(app, spec) },
  });
};
const service = (name: string, app: string, targetPort: number | string) =>
  object('v1', 'Service', `default/${name}`, { spec: { selector: { app }, ports: [{ port: 80, targetPort }] } });
const webhook = {
  name: 'policy.example.com',
  admissionReviewVersions: ['v1'],
  sideEffects: 'None',
  namespaceSelector: { matchLabels: { hook: 'yes' } },
  clientConfig: { service: { name: 'policy', namespace: 'hooked' } },
  rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
};

const healthy = [
  object('v1', 'Namespace', 'quota'),
  object('v1', 'Namespace', 'strict', {}, { 'pod-security.kubernetes.io/enforce': 'restricted' }),
  object('v1', 'Namespace', 'hooked', {}, { hook: 'yes' }),
  object('v1', 'ResourceQuota', 'quota/small', { spec: { hard: { pods: '1' } } }),
  deployment('default/web', {}, 2),
  deployment('default/db'),
  deployment('default/alone'),
  service('good', 'web', 8080),
  service('db', 'db', 'http'),
];

/** Each object, and what `kuorum why` says about it. */
const broken: readonly (readonly [ReturnType<typeof object>, string])[] = [
  [
    object('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', 'policy', { webhooks: [webhook] }),
    'policy fails the requests that it should check: the Service policy does not exist',
  ],
  [deployment('quota/many', {}, 3), 'many cannot create pods: the ResourceQuota small is used up'],
  [
    deployment('strict/loose'),
    'loose cannot create pods: they violate the Pod Security level "restricted" of the namespace',
  ],
  [
    deployment('default/nobody', { serviceAccountName: 'api' }),
    'nobody cannot create pods: the ServiceAccount api does not exist',
  ],
  [deployment('default/other', { schedulerName: 'volcano' }), 'other waits for the scheduler volcano'],
  [
    deployment('default/stored', { volumes: [{ name: 'd', persistentVolumeClaim: { claimName: 'data' } }] }),
    'stored cannot start: its claim data gets no volume: the StorageClass fast does not exist',
  ],
  [service('typo', 'wbe', 8080), 'typo has no endpoints: its selector matches no pod'],
  [service('name', 'web', 'htpp'), 'name sends to the port "htpp", which its pods do not have'],
  [service('number', 'web', 9090), 'number sends to port 9090/TCP, which its pods do not declare'],
  [
    object('networking.k8s.io/v1', 'Ingress', 'default/shop', {
      spec: { defaultBackend: { service: { name: 'none', port: { number: 80 } } } },
    }),
    'shop cannot route requests: the Service none does not exist',
  ],
  [
    object('networking.k8s.io/v1', 'NetworkPolicy', 'default/deny', {
      spec: { podSelector: { matchLabels: { app: 'db' } } },
    }),
    'db is blocked by the NetworkPolicy deny',
  ],
  [
    object('policy/v1', 'PodDisruptionBudget', 'default/all', {
      spec: { minAvailable: 2, selector: { matchLabels: { app: 'web' } } },
    }),
    'all blocks node drains: it allows no eviction',
  ],
  [
    object('autoscaling/v2', 'HorizontalPodAutoscaler', 'default/auto', {
      spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'wbe' }, maxReplicas: 3 },
    }),
    'auto cannot scale: the Deployment wbe does not exist',
  ],
  [
    object('batch/v1', 'Job', 'default/migrate', {
      spec: { template: template('migrate', { restartPolicy: 'Never', serviceAccountName: 'api' }) },
    }),
    'migrate cannot create pods: the ServiceAccount api does not exist',
  ],
  [
    deployment('hooked/checked'),
    'checked cannot create pods: the admission webhook policy.example.com does not answer',
  ],
];
const claim = object('v1', 'PersistentVolumeClaim', 'default/data', {
  spec: { storageClassName: 'fast', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
});

void t.test('kuorum why names the problems of a cluster', async (t) => {
  buildOnce();
  const cluster = await startCluster();
  t.teardown(() => cluster.stop());
  const why = (...words: string[]) => kuorum(['why', '--kubeconfig', cluster.kubeconfig, ...words]);
  const until = async (wanted: string[]): Promise<void> => {
    let found: string[] = [];
    await eventually(
      'the problems are as expected',
      async () => {
        const { problems, notes } = JSON.parse((await why('-o', 'json')).stdout) as Diagnosis;
        found = [...problems, ...notes].map(({ name, what }) => `${name} ${what}`).sort();
        return found.join() === wanted.toSorted().join();
      },
      120_000,
    ).catch(() => {});
    t.strictSame(found, wanted.toSorted());
  };

  await cluster.apply(...healthy);
  await until([]);
  t.match(await why(), { code: 0, stdout: /^Nothing is wrong with the \d+ objects\.\n$/ });

  await cluster.apply(claim, ...broken.map(([each]) => each));
  await until(broken.map(([, said]) => said));
  t.match(await why('deploy/many'), {
    code: 1,
    stdout: /^✗ deployment\/many cannot [^]* Do: +Raise the quota[^]*\n1 problem with deploy\/many\.\n$/,
  });
  t.match(await why('deployment/web'), { code: 1, stdout: /service\/number sends[^]*\n1 problem with/ });
  t.match(await why('deployment', 'alone'), {
    code: 0,
    stdout: /^Nothing is wrong with deployment\/alone\. `kuorum why -n default` shows 8 other problems/,
  });
  t.match(await why('service/number'), { code: 0, stdout: /Do: +A guess: [^]*\nNo failure was seen with/ });
  t.match(await why('deployment/wbe'), {
    code: 2,
    stderr: /found no Deployment wbe in the namespace default \(did you mean web\?\)/,
  });
  const strangers = join(t.testdir(), 'config');
  writeFileSync(
    strangers,
    readFileSync(cluster.kubeconfig, 'utf8')
      .replace(/client-certificate-data.*/, 'token: wrong')
      .replace(/client-key-data.*/, ''),
  );
  t.match(await kuorum(['why', '--kubeconfig', strangers]), {
    code: 2,
    stderr: /^[^\n]*refuses the kubeconfig's login.*\n$/,
  });
  t.match(await why('-n', 'none'), { code: 2, stderr: /found no Namespace none/ });
});

void t.test('`kuorum run` prints the problems of its cluster if the command fails', async (t) => {
  const folder = t.testdir({ 'typo.json': JSON.stringify(service('typo', 'wbe', 80)) });
  const outcome = await kuorum(
    ['run', '--apply', `${folder}/typo.json`, '--record', `${folder}/run.tgz`, '--', 'false'],
    300_000,
  );
  t.match(outcome, { code: 1, stderr: /problems in the cluster:\n✗ service\/typo has no endpoints/ });
  const breaking = ['sh', '-c', 'echo > "$KUBECONFIG"; exit 7'];
  t.match(await kuorum(['run', '--record', `${folder}/run.tgz`, '--', ...breaking], 300_000), { code: 7 });
});
