import t from 'tap';
import { StatusError } from '../meta/status.ts';
import { parseGroupVersion } from '../schema/schema.ts';
import { readTestdata } from '../testdata/read-testdata.ts';
import { decodeBody, decodePatched, normalizeObject, parseObject, type FieldValidation } from './body.ts';

const encode = (text: string): Uint8Array => new TextEncoder().encode(text);
const pod = { group: '', version: 'v1', kind: 'Pod' };
const deployment = { group: 'apps', version: 'v1', kind: 'Deployment' };
const configMap = { group: '', version: 'v1', kind: 'ConfigMap' };

function messageOf(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    if (error instanceof StatusError) return error.message;
    throw error;
  }
  return 'no error';
}

void t.test('errors for wrong types, unknown and duplicate fields match Go’s messages', (t) => {
  for (const { input, error } of readTestdata<{ input: string; error: string }[]>('../testdata/decode-errors.json')) {
    const { apiVersion, kind } = JSON.parse(input) as { apiVersion: string; kind: string };
    const gvk = { ...parseGroupVersion(apiVersion), kind };
    const message = messageOf(() => decodeBody(encode(input), 'application/json', gvk, 'Strict'));
    t.equal(
      message,
      `${kind} in version "${gvk.version}" cannot be handled as a ${kind}: ${error}`,
      input.slice(0, 120),
    );
  }
  t.end();
});

void t.test('fieldValidation decides what happens to unknown fields', (t) => {
  const body = encode(
    '{"spec":{"foo":1,"containers":[{"name":"a","name":"b","bar":2}]},"metadata":{"labels":{"x":"1","x":"2"}}}',
  );
  const errors = [
    'unknown field "spec.foo"',
    'duplicate field "spec.containers[0].name"',
    'unknown field "spec.containers[0].bar"',
    'duplicate field "metadata.labels.x"',
  ];
  const cases: [FieldValidation, string[]][] = [
    ['Ignore', []],
    ['Warn', errors],
  ];
  for (const [mode, warnings] of cases) {
    const decoded = decodeBody(body, 'application/json', pod, mode);
    t.strictSame(decoded.warnings, warnings, mode);
    t.strictSame(decoded.object['spec'], { containers: [{ name: 'b', resources: {} }] }, `${mode}: pruned`);
  }
  t.equal(
    messageOf(() => decodeBody(body, 'application/json', pod, 'Strict')),
    `Pod in version "v1" cannot be handled as a Pod: strict decoding error: ${errors.join(', ')}`,
  );
  t.end();
});

void t.test('null becomes an empty string in a map of []byte, but stays null in a required []byte field', (t) => {
  const secret = encode('{"data":{"password":null,"user":"YQ=="}}');
  const { object } = decodeBody(secret, 'application/json', { ...pod, kind: 'Secret' }, 'Strict');
  t.strictSame(object['data'], { password: '', user: 'YQ==' });
  const request = { group: 'certificates.k8s.io', version: 'v1', kind: 'CertificateSigningRequest' };
  t.match(normalizeObject({ spec: { request: null } }, request), { spec: { request: null } });
  t.end();
});

void t.test('bodies that are not the expected object are refused', (t) => {
  const cases: [name: string, body: string, message: string][] = [
    [
      'not JSON',
      'hello',
      "the object provided is unrecognized (must be of type Pod): couldn't get version/kind; json parse error: " +
        "invalid character 'h' looking for beginning of value (68656c6c6f)",
    ],
    [
      'cut off',
      '{"kind":"Pod","metadata":{"name":"abcdefgh"',
      "the object provided is unrecognized (must be of type Pod): couldn't get version/kind; json parse error: " +
        'unexpected end of JSON input ({"kind":"Pod","metadata":{"nam ...)',
    ],
    [
      'empty',
      '',
      "the object provided is unrecognized (must be of type Pod): couldn't get version/kind; json parse error: " +
        'unexpected end of JSON input (<empty>)',
    ],
    [
      'unknown kind',
      '{"kind":"Foo","apiVersion":"v1"}',
      'Foo in version "v1" cannot be handled as a Pod: no kind "Foo" is registered for version "v1" in scheme ' +
        '"pkg/api/legacyscheme/scheme.go:30"',
    ],
    [
      'kind named like a property of Object.prototype',
      '{"kind":"constructor","apiVersion":"v1"}',
      'constructor in version "v1" cannot be handled as a Pod: no kind "constructor" is registered for version "v1" ' +
        'in scheme "pkg/api/legacyscheme/scheme.go:30"',
    ],
  ];
  for (const [name, body, message] of cases) {
    t.equal(
      messageOf(() => decodeBody(encode(body), 'application/json', pod)),
      message,
      name,
    );
  }
  t.equal(
    messageOf(() =>
      decodeBody(encode('{"kind":"HorizontalPodAutoscaler","apiVersion":"autoscaling/v1"}'), 'application/json', {
        group: 'autoscaling',
        version: 'v2',
        kind: 'HorizontalPodAutoscaler',
      }),
    ),
    'the API version in the data (autoscaling/v1) does not match the expected API version (autoscaling/v2)',
  );
  t.end();
});

void t.test('a decoded object omits and keeps empty fields as Go’s JSON encoding does', (t) => {
  const { object } = decodeBody(
    encode(
      '{"metadata":{"name":"x","labels":{},"annotations":null,"creationTimestamp":null},"spec":{"paused":false,"replicas":0}}',
    ),
    'application/json',
    deployment,
  );
  t.strictSame(object, {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'x' },
    spec: {
      replicas: 0,
      selector: null,
      strategy: {},
      template: { metadata: {}, spec: { containers: null } },
    },
    status: {},
  });
  t.end();
});

void t.test('keys such as __proto__ are plain data in maps, and unknown fields in structs', (t) => {
  const body = '{"data":{"__proto__":"a","constructor":"b"},"__proto__":{"data":{"c":"d"}},"hasOwnProperty":1}';
  const { object, warnings } = decodeBody(encode(body), 'application/json', configMap);
  t.strictSame(Object.keys(object['data'] as object), ['__proto__', 'constructor']);
  t.strictSame(warnings, ['unknown field "__proto__"', 'unknown field "hasOwnProperty"']);
  t.equal(Object.getPrototypeOf(object), Object.prototype);
  t.equal(({} as { data?: unknown }).data, undefined);
  t.end();
});

void t.test('YAML bodies decode like JSON; a duplicate key is a strict decoding error with a line number', (t) => {
  const yaml = 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: x\ndata:\n  a: "1"\n  a: "2"\n';
  const { object, warnings } = decodeBody(encode(yaml), 'application/yaml', configMap);
  // CR line endings, as old Mac editors write them
  t.strictSame(decodeBody(encode(yaml.replaceAll('\n', '\r')), 'application/yaml', configMap), { object, warnings });
  t.strictSame(object['data'], { a: '2' });
  t.strictSame(warnings, ['line 7: key "a" already set in map']);
  t.match(
    messageOf(() => decodeBody(encode(yaml), 'application/yaml', configMap, 'Strict')),
    /strict decoding error/,
  );
  t.match(
    messageOf(() => decodeBody(encode('a: ['), 'application/yaml', configMap)),
    /must be of type ConfigMap\): yaml: /,
  );
  t.end();
});

void t.test('a patch fails with reason Invalid if its result cannot be decoded', (t) => {
  t.match(
    messageOf(() => decodePatched({ spec: { replicas: 'x' } }, deployment)),
    / "" is invalid: patch: Invalid value: .*json: cannot unmarshal string into Go struct field DeploymentSpec.spec.replicas/,
  );
  t.match(
    messageOf(() => decodePatched({ spec: { foo: 1 } }, deployment, 'Strict')),
    /unknown field \\?"spec.foo/,
  );
  t.end();
});

void t.test('normalizing twice changes nothing', (t) => {
  const once = normalizeObject({ spec: { containers: [{ name: 'a', resources: { limits: { cpu: '1000m' } } }] } }, pod);
  t.strictSame(normalizeObject(once, pod), once);
  t.end();
});

void t.test('DeleteOptions may have the apiVersion of any custom resource', (t) => {
  const expected = { group: '', version: 'v1', kind: 'DeleteOptions' };
  for (const apiVersion of ['example.com/v1', 'batch.tutorial.kubebuilder.io/v1', 'networking.istio.io/v1beta1']) {
    const options = { apiVersion, kind: 'DeleteOptions', propagationPolicy: 'Foreground' };
    t.strictSame(decodeBody(encode(JSON.stringify(options)), 'application/json', expected).object, options);
  }
  t.end();
});

void t.test('a custom kind in the group core.example.com does not get the built-in type of the same name', (t) => {
  const json = '{"apiVersion":"core.example.com/v1","kind":"Service","spec":{"id":9007199254740993,"plan":"a"}}';
  t.hasStrict(parseObject(json), { spec: { plan: 'a' } });
  t.end();
});

void t.test('a kind that is a fraction is reported as a number', (t) => {
  const message = messageOf(() => decodeBody(encode('{"kind":1.5}'), 'application/json', pod));
  t.match(message, /cannot unmarshal number into Go struct field \.kind of type string/);
  t.end();
});
