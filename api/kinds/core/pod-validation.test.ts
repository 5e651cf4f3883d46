import t from 'tap';
import { clone } from '../../meta/clone.ts';
import { errorText } from '../../meta/field-error.ts';
import { errorsOfNew, gvkOf, meta, podWith, type Json } from '../testing/complete-object.ts';
import { validateUpdate } from '../validate.ts';

const pod = gvkOf('Pod');
const container = (fields: Json): Json => podWith({ containers: [{ name: 'c', image: 'i', ...fields }] });

void t.test('validation of a new pod reports each invalid field', (t) => {
  const cases: [name: string, object: Json, errors: string[]][] = [
    ['a valid pod', podWith({}), []],
    [
      'an envFrom name that ends with a hyphen',
      container({ envFrom: [{ secretRef: { name: 'app-', optional: true } }] }),
      [],
    ],
    [
      'a mirror pod with a resource claim',
      {
        ...podWith({ nodeName: 'n', resourceClaims: [{ name: 'r', resourceClaimName: 'r' }] }),
        metadata: { ...meta, annotations: { 'kubernetes.io/config.mirror': 'x' } },
      },
      ['[]: Forbidden: static pods do not support resource claims'],
    ],
    [
      'a negative deletion cost with a leading zero',
      { ...podWith({}), metadata: { ...meta, annotations: { 'controller.kubernetes.io/pod-deletion-cost': '-01' } } },
      [],
    ],
    ['a nameserver whose first group has leading zeros', podWith({ dnsConfig: { nameservers: ['0064:ff9b::1'] } }), []],
    [
      'a long AppArmor profile',
      container({ securityContext: { appArmorProfile: { type: 'Localhost', localhostProfile: 'a'.repeat(4096) } } }),
      [
        'spec.containers[0].securityContext.appArmorProfile.localhostProfile: Too long: may not be more than 4095 bytes',
      ],
    ],
    ['no image', podWith({ containers: [{ name: 'c' }] }), ['spec.containers[0].image: Required value']],
    [
      'an image name with a leading space',
      container({ image: ' i' }),
      ['spec.containers[0].image: Invalid value: " i": must not have leading or trailing whitespace'],
    ],
    ['no name', podWith({ containers: [{ image: 'i' }] }), ['spec.containers[0].name: Required value']],
    [
      'restart policy',
      podWith({ restartPolicy: 'Maybe' }),
      ['spec.restartPolicy: Unsupported value: "Maybe": supported values: "Always", "OnFailure", "Never"'],
    ],
    [
      'pull policy',
      container({ imagePullPolicy: 'X' }),
      [
        'spec.containers[0].imagePullPolicy: Unsupported value: "X": supported values: "Always", "IfNotPresent", "Never"',
      ],
    ],
    [
      'mount without volume',
      container({ volumeMounts: [{ name: 'v', mountPath: '/v' }] }),
      ['spec.containers[0].volumeMounts[0].name: Not found: "v"'],
    ],
    [
      'two volume types',
      podWith({ volumes: [{ name: 'v', emptyDir: {}, hostPath: { path: '/' } }] }),
      ['spec.volumes[0].hostPath: Forbidden: may not specify more than 1 volume type'],
    ],
    [
      'duplicate volume name',
      podWith({ volumes: [{ name: 'v' }, { name: 'v' }] }),
      ['spec.volumes[1].name: Duplicate value: "v"'],
    ],
    [
      'request above limit',
      container({ resources: { limits: { cpu: '1' }, requests: { cpu: '2' } } }),
      ['spec.containers[0].resources.requests: Invalid value: "2": must be less than or equal to cpu limit of 1'],
    ],
    [
      'negative limit',
      container({ resources: { limits: { cpu: '-1' } } }),
      [
        'spec.containers[0].resources.limits[cpu]: Invalid value: "-1": must be greater than or equal to 0',
        'spec.containers[0].resources.requests[cpu]: Invalid value: "-1": must be greater than or equal to 0',
      ],
    ],
    [
      'probe without handler',
      container({ livenessProbe: {} }),
      ['spec.containers[0].livenessProbe: Required value: must specify a handler type'],
    ],
    [
      'probe port',
      container({ readinessProbe: { tcpSocket: { port: 0 } } }),
      ['spec.containers[0].readinessProbe.tcpSocket.port: Invalid value: 0: must be between 1 and 65535, inclusive'],
    ],
    [
      'liveness threshold',
      container({ livenessProbe: { exec: { command: ['x'] }, successThreshold: 2 } }),
      ['spec.containers[0].livenessProbe.successThreshold: Invalid value: 2: must be 1'],
    ],
    [
      'an env variable with an empty valueFrom',
      container({ env: [{ name: 'A', valueFrom: {} }] }),
      [
        'spec.containers[0].env[0].valueFrom: Invalid value: "": must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, `secretKeyRef` or `fileKeyRef`',
      ],
    ],
    [
      'env field',
      container({ env: [{ name: 'A', valueFrom: { fieldRef: { fieldPath: 'metadata.labels' } } }] }),
      [
        'spec.containers[0].env[0].valueFrom.fieldRef.fieldPath: Unsupported value: "metadata.labels": supported values: "metadata.name", "metadata.namespace", "metadata.uid", "spec.nodeName", "spec.serviceAccountName", "status.hostIP", "status.hostIPs", "status.podIP", "status.podIPs"',
      ],
    ],
    [
      'toleration',
      podWith({ tolerations: [{ key: 'a', operator: 'Exists', value: 'b' }] }),
      ['spec.tolerations[0].operator: Invalid value: "b": value must be empty when `operator` is \'Exists\''],
    ],
    [
      'duplicate host ports',
      podWith({
        containers: [
          { name: 'a', image: 'i', ports: [{ containerPort: 1, hostPort: 80 }] },
          { name: 'b', image: 'i', ports: [{ containerPort: 2, hostPort: 80 }] },
        ],
      }),
      ['spec.containers[1].ports[0].hostPort: Duplicate value: "TCP//80"'],
    ],
    [
      'empty namespace',
      { ...podWith({}), metadata: { ...meta, namespace: '' } },
      ['metadata.namespace: Required value'],
    ],
    [
      'ephemeral containers',
      podWith({ ephemeralContainers: [{ name: 'e', image: 'i' }] }),
      ['spec.ephemeralContainers: Forbidden: cannot be set on create'],
    ],
    [
      'probe of an init container',
      podWith({ initContainers: [{ name: 'i', image: 'i', livenessProbe: { exec: { command: ['x'] } } }] }),
      [
        'spec.initContainers[0].livenessProbe: Forbidden: may not be set for init containers without restartPolicy=Always',
      ],
    ],
    [
      'node affinity',
      podWith({
        affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [] } } },
      }),
      [
        'spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms: Required value: must have at least one node selector term',
      ],
    ],
  ];
  for (const [name, subject, errors] of cases) t.strictSame(errorsOfNew(pod, subject), errors, name);
  t.end();
});

void t.test('a pod update can change only a few fields', (t) => {
  const old = podWith({ tolerations: [{ key: 'a', operator: 'Exists' }] });
  const changed = (change: (spec: Json) => void): string[] => {
    const now = clone(old);
    change(now['spec'] as Json);
    return validateUpdate(pod, now, old).map((e) => errorText(e).split('\n')[0] as string);
  };
  t.strictSame(
    changed(() => undefined),
    [],
  );
  t.strictSame(
    changed((spec) => ((spec['containers'] as Json[])[0]!['image'] = 'j')),
    [],
    'the image',
  );
  t.strictSame(
    changed((spec) => (spec['tolerations'] as Json[]).push({ key: 'b', operator: 'Exists' })),
    [],
    'a new toleration',
  );
  t.strictSame(
    changed((spec) => (spec['activeDeadlineSeconds'] = 5)),
    [],
    'a deadline',
  );
  t.match(
    changed((spec) => (spec['nodeName'] = 'n')),
    [/^spec: Forbidden: pod updates may not change fields other than `spec.containers\[\*\].image`/],
  );
  t.strictSame(
    changed((spec) => (spec['tolerations'] = [])),
    ['spec.tolerations: Forbidden: existing toleration can not be modified except its tolerationSeconds'],
  );
  t.strictSame(
    changed((spec) => (spec['containers'] as Json[]).push({ name: 'd', image: 'i' })).at(-1),
    'spec.containers: Forbidden: pod updates may not add or remove containers',
  );
  t.end();
});
