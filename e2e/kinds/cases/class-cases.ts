import { changed, ResourceCases, type KindGroup } from '../kind-case.ts';

const pods = new ResourceCases('/api/v1/namespaces/{ns}/pods');
const claims = new ResourceCases('/api/v1/namespaces/{ns}/persistentvolumeclaims');
const volumes = new ResourceCases('/api/v1/persistentvolumes');
const accounts = new ResourceCases('/api/v1/namespaces/{ns}/serviceaccounts');
const ingresses = new ResourceCases('/apis/networking.k8s.io/v1/namespaces/{ns}/ingresses');
const nodes = new ResourceCases('/api/v1/nodes');
const namespaces = new ResourceCases('/api/v1/namespaces');
const priorities = new ResourceCases('/apis/scheduling.k8s.io/v1/priorityclasses');
const runtimes = new ResourceCases('/apis/node.k8s.io/v1/runtimeclasses');
const storages = new ResourceCases('/apis/storage.k8s.io/v1/storageclasses');
const ingressClasses = new ResourceCases('/apis/networking.k8s.io/v1/ingressclasses');

const pod = { spec: { containers: [{ name: 'c', image: 'i' }] } };
const claim = { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } };
const backend = { service: { name: 's', port: { number: 80 } } };
const mount = { name: 'own', mountPath: '/var/run/secrets/kubernetes.io/serviceaccount' };
const enforced = { 'kubernetes.io/enforce-mountable-secrets': 'true' };
const mirror = { 'kubernetes.io/config.mirror': 'x' };

/** Cases in which admission adds default classes, service accounts, taints and finalizers, or refuses an object. */
export const classGroup: KindGroup = {
  name: 'classes',
  cases: [
    priorities.create('priority high', { value: 1000, preemptionPolicy: 'Never' }),
    priorities.create('priority default', { value: 10, globalDefault: true }),
    priorities.create('priority with a second globalDefault', { value: 11, globalDefault: true }),
    priorities.patch('priority high becomes default', 'priority-high', { globalDefault: true }),
    pods.create('pod of the default class', pod),
    pods.create('pod with a priority class', changed(pod, { 'spec.priorityClassName': 'priority-high' })),
    ...pods.creates(pod, {
      'pod with an unknown priority class': { 'spec.priorityClassName': 'who' },
      'pod that sets spec.priority': { 'spec.priority': 7 },
      'pod that sets preemptionPolicy': { 'spec.preemptionPolicy': 'Never' },
    }),
    priorities.delete('the default priority class is deleted', 'priority-default'),
    runtimes.create('runtime vm', {
      handler: 'h',
      overhead: { podFixed: { cpu: '250m', memory: '120Mi' } },
      scheduling: {
        nodeSelector: { vm: 'true' },
        tolerations: [{ key: 'vm', operator: 'Exists', effect: 'NoSchedule' }],
      },
    }),
    ...pods.creates(pod, {
      'pod with a runtime class': { 'spec.runtimeClassName': 'runtime-vm', 'spec.nodeSelector': { disk: 'ssd' } },
      'pod with an unknown runtime class': { 'spec.runtimeClassName': 'who' },
      'pod whose nodeSelector conflicts with its runtime class': {
        'spec.runtimeClassName': 'runtime-vm',
        'spec.nodeSelector': { vm: 'false' },
      },
      'pod whose overhead differs from its runtime class': {
        'spec.runtimeClassName': 'runtime-vm',
        'spec.overhead': { cpu: '1' },
      },
      'pod with overhead but no runtime class': { 'spec.overhead': { cpu: '1' } },
    }),
    claims.create('claim while no default class exists', claim),
    storages.create('default storage class', {
      metadata: { name: 'storage-usual', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
      provisioner: 'p',
    }),
    claims.create('claim of the default class', claim),
    claims.create('claim with an empty storageClassName', changed(claim, { 'spec.storageClassName': '' })),
    claims.patch('claim grows before it is bound', 'claim-of-the-default-class', {
      spec: { resources: { requests: { storage: '2Gi' } } },
    }),
    claims.patch('claim is bound', 'claim-of-the-default-class', { status: { phase: 'Bound' } }, 'status'),
    claims.patch('claim grows', 'claim-of-the-default-class', {
      spec: { resources: { requests: { storage: '2Gi' } } },
    }),
    volumes.create('volume with its finalizer', {
      spec: { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'], hostPath: { path: '/tmp/x' } },
    }),
    storages.delete('the default storage class is deleted', 'storage-usual'),
    ingressClasses.create('default ingress class', {
      metadata: { name: 'ingress-usual', annotations: { 'ingressclass.kubernetes.io/is-default-class': 'true' } },
      spec: { controller: 'example.com/c' },
    }),
    ingresses.create('ingress of the default class', { spec: { defaultBackend: backend } }),
    ingresses.create('ingress of a class', { spec: { defaultBackend: backend, ingressClassName: 'own' } }),
    ingressClasses.delete('the default ingress class is deleted', 'ingress-usual'),
    accounts.create('account without automount', {
      automountServiceAccountToken: false,
      imagePullSecrets: [{ name: 'pull' }],
    }),
    accounts.create('account that enforces mountable secrets', {
      metadata: { name: 'account-that-enforces-mountable-secrets', annotations: enforced },
      secrets: [{ name: 'a' }],
    }),
    ...pods.creates(pod, {
      'pod of the default account': {},
      'pod of an account without automount': { 'spec.serviceAccountName': 'account-without-automount' },
      'pod that turns automount on': {
        'spec.serviceAccountName': 'account-without-automount',
        'spec.automountServiceAccountToken': true,
      },
      'pod that turns automount off': { 'spec.automountServiceAccountToken': false },
      'pod with its own mount at the token path': {
        'spec.volumes': [{ name: 'own', emptyDir: {} }],
        'spec.containers.0.volumeMounts': [mount],
      },
      'pod with an init container': { 'spec.initContainers': [{ name: 'a', image: 'i' }] },
      'pod of an account that is not there': { 'spec.serviceAccountName': 'who' },
      'secret that the account does not name': {
        'spec.serviceAccountName': 'account-that-enforces-mountable-secrets',
        'spec.volumes': [{ name: 'v', secret: { secretName: 'b' } }],
      },
      'variable from an unlisted secret': {
        'spec.serviceAccountName': 'account-that-enforces-mountable-secrets',
        'spec.containers.0.env': [{ name: 'E', valueFrom: { secretKeyRef: { name: 'b', key: 'k' } } }],
      },
      'mirror pod with an account': {
        'metadata.annotations': mirror,
        'spec.nodeName': 'n',
        'spec.serviceAccountName': 'default',
      },
      'mirror pod with a secret': {
        'metadata.annotations': mirror,
        'spec.nodeName': 'n',
        'spec.volumes': [{ name: 'v', secret: { secretName: 'b' } }],
      },
      'pod that already tolerates not-ready': {
        'spec.tolerations': [{ key: 'node.kubernetes.io/not-ready', operator: 'Exists', effect: 'NoExecute' }],
      },
    }),
    nodes.create('node', {}),
    nodes.create('node with taints', { spec: { taints: [{ key: 'a', effect: 'NoSchedule' }] } }),
    namespaces.delete('deletion of namespace default', 'default'),
    namespaces.delete('deletion of namespace kube-system', 'kube-system'),
    {
      title: 'pod in a namespace that is not there',
      method: 'POST',
      path: '/api/v1/namespaces/nowhere/pods',
      body: changed(pod, { 'metadata.name': 'p' }),
    },
  ],
};
