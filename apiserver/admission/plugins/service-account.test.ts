import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import { TestClock } from '../../../base/testing/test-clock.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { FakeStore } from '../../testing/fake-context.ts';
import { serviceAccountAdmission } from './service-account.ts';
import { admissionRequest, admit } from '../testing/admission-request.ts';

const mountPath = '/var/run/secrets/kubernetes.io/serviceaccount';

async function store(account: object = {}): Promise<FakeStore> {
  const made = new FakeStore();
  const metadata = { name: 'default', namespace: 'default' };
  await made.ensure('', 'serviceaccounts', { metadata, ...account });
  return made;
}

const pod = (spec: object = {}, metadata: object = {}) => ({
  metadata: { name: 'p', namespace: 'default', ...metadata },
  spec: { initContainers: [{ name: 'i' }], containers: [{ name: 'a' }, { name: 'b' }], ...spec },
});

async function admitted(object: object, account: object = {}): Promise<Pod> {
  const request = admissionRequest('pods', object);
  await admit(serviceAccountAdmission(await store(account)), request);
  return request.object;
}

void t.test('ServiceAccount mounts token, CA and namespace in every container', async (t) => {
  const { spec } = await admitted(pod());
  t.hasStrict(spec, { serviceAccountName: 'default', serviceAccount: 'default' });
  const [volume] = spec?.volumes ?? [];
  t.match(volume?.name, /^kube-api-access-[a-z0-9]{5}$/);
  t.strictSame(volume?.projected, {
    defaultMode: 420,
    sources: [
      { serviceAccountToken: { path: 'token', expirationSeconds: 3607 } },
      { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
      {
        downwardAPI: {
          items: [{ path: 'namespace', fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } }],
        },
      },
    ],
  });
  for (const { volumeMounts } of [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]) {
    t.strictSame(volumeMounts, [{ name: volume?.name, readOnly: true, mountPath }]);
  }
});

void t.test('ServiceAccount mounts no token if a pod opts out', async (t) => {
  t.equal((await admitted(pod({ automountServiceAccountToken: false }))).spec?.volumes, undefined);
  t.equal((await admitted(pod(), { automountServiceAccountToken: false })).spec?.volumes, undefined);
  const wants = pod({ automountServiceAccountToken: true });
  t.equal(
    (await admitted(wants, { automountServiceAccountToken: false })).spec?.volumes?.length,
    1,
    'the setting of the pod overrides that of its service account',
  );
  const mounted = [{ name: 'own', mountPath }];
  const own = pod({ initContainers: [], containers: [{ name: 'a', volumeMounts: mounted }] });
  const { spec } = await admitted(own);
  t.equal(spec?.volumes, undefined);
  t.strictSame(spec?.containers[0]?.volumeMounts, mounted);
});

void t.test('ServiceAccount uses an existing token volume', async (t) => {
  const volumes = [{ name: 'kube-api-access-mine', emptyDir: {} }];
  const { spec } = await admitted(pod({ volumes }));
  t.strictSame(spec?.volumes, volumes);
  t.equal(spec?.containers[0]?.volumeMounts?.[0]?.name, 'kube-api-access-mine');
});

void t.test('ServiceAccount gives image pull secrets to pods that have none', async (t) => {
  const account = { imagePullSecrets: [{ name: 'pull' }] };
  t.strictSame((await admitted(pod(), account)).spec?.imagePullSecrets, [{ name: 'pull' }]);
  const own = pod({ imagePullSecrets: [{ name: 'own' }] });
  t.strictSame((await admitted(own, account)).spec?.imagePullSecrets, [{ name: 'own' }]);
});

const secretVolume = { volumes: [{ name: 'v', secret: { secretName: 's' } }] };
const enforced = {
  metadata: {
    name: 'default',
    namespace: 'default',
    annotations: { 'kubernetes.io/enforce-mountable-secrets': 'true' },
  },
};
const mirror = { annotations: { 'kubernetes.io/config.mirror': 'x' } };
const variable = { name: 'a', env: [{ name: 'E', valueFrom: { secretKeyRef: { name: 's', key: 'k' } } }] };

const refused: [title: string, object: object, account: object, message: string][] = [
  [
    'a service account that does not exist',
    pod({ serviceAccountName: 'who' }),
    {},
    'pods "p" is forbidden: error looking up service account default/who: serviceaccount "who" not found',
  ],
  [
    'a mirror pod that references a secret',
    pod(secretVolume, mirror),
    {},
    'pods "p" is forbidden: a mirror pod may not reference secrets',
  ],
  [
    'a mirror pod that references a service account',
    pod({ serviceAccountName: 'default' }, mirror),
    {},
    'pods "p" is forbidden: a mirror pod may not reference service accounts',
  ],
  [
    'a volume from a secret that the service account does not list',
    pod(secretVolume),
    enforced,
    'pods "p" is forbidden: volume with secret.secretName="s" is not allowed because service account default does not reference that secret',
  ],
  [
    'an env variable from a secret that the service account does not list',
    pod({ containers: [variable] }),
    enforced,
    'pods "p" is forbidden: container a with envVar E referencing secret.secretName="s" is not allowed because service account default does not reference that secret',
  ],
  [
    'a pull secret that the service account does not list',
    pod({ imagePullSecrets: [{ name: 's' }] }),
    enforced,
    'pods "p" is forbidden: imagePullSecrets[0].name="s" is not allowed because service account default does not reference that imagePullSecret',
  ],
];

void t.test('ServiceAccount refuses invalid pods', async (t) => {
  for (const [title, object, account, message] of refused) {
    await t.rejects(admitted(object, account), { message, code: 403 }, title);
  }
});

void t.test('ServiceAccount admits a pod soon after a new namespace gets its default account', async (t) => {
  const clock = new TestClock();
  const accounts = new FakeStore();
  const request = admissionRequest('pods', pod());
  void admit(serviceAccountAdmission(accounts, clock), request);
  await setImmediate();
  await accounts.ensure('', 'serviceaccounts', { metadata: { name: 'default', namespace: 'default' } });
  clock.advance(10);
  await setImmediate();
  t.equal((request.object as Pod).spec?.volumes?.length, 1);
});
