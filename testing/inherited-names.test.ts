/**
 * A user's name or key is only text, even if every JavaScript object inherits a member of that name. Each scenario runs
 * twice, for example with `constructor` and with `constructoq`, and must give the same result except for that name.
 */
import t from 'tap';
import { setAtPath } from '../api/crd/scale-paths.ts';
import { namedAttribute } from '../api/kinds/resource/partition-attribute.ts';
import { applyJsonPatch } from '../api/patch/json-patch.ts';
import type { Pod, PodSpec } from '../api/types/core-v1.ts';
import { replaceContents } from '../apiserver/admission/request-versions.ts';
import { messageOf } from '../base/message-of.ts';
import { seededRandom } from '../base/random.ts';
import { parseInitialCluster } from '../cli/etcd/member-settings.ts';
import { fieldChanges } from '../cli/recording/field-changes.ts';
import { parseClusterConfig } from '../cluster/state/config/cluster-config.ts';
import { requestOf } from '../controllers/manager/horizontal-pod-autoscaling/pod-requests.ts';
import { ClusterCache } from '../controllers/scheduler/cache/cluster-cache.ts';
import { podInfoOf } from '../controllers/scheduler/cache/pod-info.ts';
import { chooseNode } from '../controllers/scheduler/choose-node.ts';
import { readSchedulerConfiguration } from '../controllers/scheduler/configuration/scheduler-configuration.ts';
import { capacityFor } from '../controllers/scheduler/devices/device-capacity.ts';
import { node } from '../controllers/scheduler/testing/scheduled-cluster.ts';
import { StoredObjects } from '../controllers/scheduler/testing/stored-objects.ts';
import { selectionCause } from '../diagnosis/model/causes/scheduling-causes.ts';
import { differencesOf } from '../diagnosis/model/differences.ts';
import { differences } from '../library/testkit/differences.ts';
import type { HostSettings } from '../node/images/registry/hosts-file.ts';
import { endpointsOf } from '../node/images/registry/settings.ts';
import { startTestServer } from './api-server.ts';
import { eventually } from './eventually.ts';

type Scenario = (name: string) => unknown;

/** Maps each inherited name to an ordinary name of the same form. */
const twins = new Map([
  ['constructor', 'constructoq'],
  ['toString', 'toStrinq'],
  ['hasOwnProperty', 'hasOwnPropertq'],
  ['__proto__', '__protq__'],
]);

async function outcomeOf(scenario: Scenario, name: string): Promise<string> {
  try {
    return JSON.stringify([await scenario(name)]);
  } catch (error) {
    return `throws ${messageOf(error)}`;
  }
}

function check(title: string, scenarios: Readonly<Record<string, Scenario>>): void {
  void t.test(`${title}: inherited names behave like other names`, async (t) => {
    for (const [what, scenario] of Object.entries(scenarios)) {
      for (const [name, twin] of twins) {
        const expected = (await outcomeOf(scenario, twin))
          .replaceAll(twin, name)
          .replaceAll(twin.toLowerCase(), name.toLowerCase());
        t.equal(await outcomeOf(scenario, name), expected, `${what}, named ${name}`);
      }
    }
  });
}

const containers = [{ name: 'c', image: 'i', resources: { requests: { cpu: '1' } } }];
const podOf = (name: string, spec: Partial<PodSpec>): Pod => ({
  metadata: { name, namespace: 'default', uid: name, labels: { app: 'a' } },
  spec: { containers, ...spec },
});

const { admin, stop } = await startTestServer();
t.teardown(stop);

const core = '/api/v1/namespaces/default';
const things = '/apis/example.com/v1/namespaces/default/things';
await admin.request('POST', `${core}/serviceaccounts`, { body: { metadata: { name: 'default' } } });
await admin.request('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
  body: {
    metadata: { name: 'things.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'things', kind: 'Thing' },
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          subresources: { status: {} },
          schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
        },
      ],
    },
  },
});

/** Returns the status code and the body, without the metadata, which differs between objects. */
async function answerOf(method: string, path: string, body: unknown, contentType?: string): Promise<unknown> {
  const { status, json } = await admin.request(method, path, { body, contentType });
  return [status, { ...json, metadata: undefined }];
}

/** Creates a custom resource with the fields `before`, and sends a status update with the fields `after`. */
async function updatedStatus(before: object, after: object): Promise<unknown> {
  const type = { apiVersion: 'example.com/v1', kind: 'Thing' };
  const { json } = await admin.request('POST', things, {
    body: { ...type, ...before, metadata: { generateName: 't' } },
  });
  const { metadata } = json;
  return answerOf('PUT', `${things}/${metadata?.name}/status`, { ...type, ...after, metadata, status: { a: 1 } });
}

const createPod = (spec: Partial<PodSpec>): Promise<unknown> => answerOf('POST', `${core}/pods`, podOf('p', spec));

await eventually('the custom resource is served', async () => (await admin.request('GET', things)).status === 200);
await eventually(
  'pods are admitted',
  async () => (await admin.request('POST', `${core}/pods`, { body: podOf('q', {}) })).status === 201,
);

check('the API server', {
  'a resource in a LimitRange': (name) =>
    answerOf('POST', `${core}/limitranges`, {
      metadata: { name: 'l' },
      spec: { limits: [{ type: 'Container', min: { cpu: '1' }, max: { [name]: '1' } }] },
    }),
  'a resource of a container in a pod with pod-level resources': (name) =>
    createPod({
      resources: { limits: { cpu: '1' } },
      containers: [{ name: 'c', image: 'i', resources: { limits: { [name]: '1' } } }],
    }),
  'the content type of a patch': (name) => answerOf('PATCH', `${core}/serviceaccounts/default`, '{}', name),
  'a field that a status update omits': (name) => updatedStatus({ [name]: { a: 1 } }, {}),
  'a field that a status update adds': (name) => updatedStatus({}, { [name]: { a: 1 } }),
  'a field in the result of a mutating webhook': (name) => {
    const object = {};
    replaceContents(object, { [name]: { a: 1 } });
    return object;
  },
  'a field in the path of the scale subresource': (name) => {
    const object = {};
    setAtPath(object, `.spec.${name}.${name}`, 1);
    return object;
  },
  'an attribute that a device lacks': (name) =>
    typeof namedAttribute('example.com', { name: 'd', attributes: {} }, `example.com/${name}`),
});

check('a JSON patch', {
  'a key to add': (name) => applyJsonPatch({}, [{ op: 'add', path: `/${name}`, value: 1 }]),
  'a missing key to remove': (name) => applyJsonPatch({}, [{ op: 'remove', path: `/${name}` }]),
  'a missing key to copy': (name) => applyJsonPatch({}, [{ op: 'copy', from: `/${name}/name`, path: '/a' }]),
  'the parent of the key `prototype`': (name) =>
    applyJsonPatch({ [name]: {} }, [{ op: 'add', path: `/${name}/prototype`, value: 1 }]),
  'a key in a tested value': (name) => applyJsonPatch({ [name]: 1 }, [{ op: 'test', path: '', value: { [name]: 1 } }]),
  'an operation': (name) => applyJsonPatch({}, [{ op: name, path: '/a' }]),
});

/** Schedules a pod on a node that has a pod of the same app. Returns the node's name or the failure message. */
function scheduled(spec: Partial<PodSpec>): string {
  const cache = new ClusterCache(new StoredObjects().listers);
  cache.setNode(node('n'));
  cache.setPod(podOf('old', { nodeName: 'n' }));
  const outcome = chooseNode(podInfoOf(podOf('new', spec)), cache, { random: seededRandom(1), startAt: 0 });
  return outcome.node === undefined ? outcome.message : outcome.node.name;
}
const term = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'a' } } };
const apart = (more: object): string =>
  scheduled({
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ ...term, ...more }] } },
  });
const spread = (more: object): string =>
  scheduled({ topologySpreadConstraints: [{ ...term, maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule', ...more }] });

check('the scheduler and the controllers', {
  'the topology key of an anti-affinity': (name) => apart({ topologyKey: name }),
  'a label key of an anti-affinity': (name) => apart({ matchLabelKeys: [name] }),
  'the topology key of a spread constraint': (name) => spread({ topologyKey: name }),
  'a label key of a spread constraint': (name) => spread({ matchLabelKeys: [name], minDomains: 2 }),
  'a capacity of a device': (name) => capacityFor({}, { name: 'd', capacity: { [name]: { value: '1' } } })?.size,
  'a configured plugin': (name) =>
    readSchedulerConfiguration(`
      apiVersion: kubescheduler.config.k8s.io/v1
      kind: KubeSchedulerConfiguration
      profiles: [{ pluginConfig: [{ name: ${name} }] }]`),
  'the resource of an autoscaler': (name) => requestOf(podOf('p', {}), name, undefined),
});

check('commands and the library', {
  'a label in a nodeSelector that no node has': (name) =>
    selectionCause(podOf('p', { nodeSelector: { [name]: 'a' } }), [node('n')]),
  'a new key in the history of an object': (name) => differencesOf({ spec: {} }, { spec: { [name]: 'a' } }),
  'a new key in a recording': (name) => fieldChanges({}, { [name]: 'a' }),
  'a key that a test expects to be absent': (name) => differences({}, { [name]: null }),
  'a member in --initial-cluster': (name) => parseInitialCluster(`${name}=http://127.0.0.1:2380`),
  'a flag in cluster.yaml': (name) => parseClusterConfig(`flags: {kubelet: {${name}: a}}`, 'cluster.yaml').flags,
  'the registry of an image': (name) =>
    endpointsOf({ registry: name, digest: undefined }, { mirrors: [], server: {} as HostSettings })[0]?.base,
});
