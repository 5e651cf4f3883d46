import t, { type Test } from 'tap';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { RestAnswer } from '../../client/rest-client.ts';
import { cronTabs, definitionsPath, waitServed } from '../testing/custom-definitions.ts';
import { install, setUp, until } from './testing/webhook-server.ts';

const group = 'stable.example.com';
const cronTabsPath = `/apis/${group}/v1/namespaces/default/crontabs`;
const v2Rule = { apiGroups: [group], apiVersions: ['v2'], operations: ['CREATE'], resources: ['crontabs'] };

const versionWith = (name: string, field: string): object => {
  const spec = { type: 'object', properties: { [field]: { type: 'string' } } };
  return {
    name,
    served: true,
    storage: name === 'v1',
    schema: { openAPIV3Schema: { type: 'object', properties: { spec } } },
  };
};

/** The stored v1 has `spec.image`; v2 has it as `spec.picture`. */
function converted(object: KubeObject, apiVersion: string): KubeObject {
  const { image, picture } = object['spec'] as Record<string, unknown>;
  return { ...object, apiVersion, spec: apiVersion.endsWith('/v1') ? { image: picture } : { picture: image } };
}

/** Starts a server with a CRD that has a conversion webhook. */
async function start(t: Test, isV2Served = true) {
  const setup = await setUp(t);
  const { server, hooks, ca } = setup;
  const post = (path: string, body: object): Promise<RestAnswer> => server.admin.request('POST', path, { body });
  const create = async (path: string, body: object): Promise<void> => {
    const made = await post(path, body);
    if (made.status !== 201) throw new Error(made.text);
  };
  hooks.at('/convert', ({ request }) => ({
    result: { status: 'Success' },
    convertedObjects: (request['objects'] as KubeObject[]).map((one) =>
      converted(one, request['desiredAPIVersion'] as string),
    ),
  }));
  const clientConfig = {
    url: `https://127.0.0.1:${hooks.port}/convert`,
    caBundle: Buffer.from(ca.cert).toString('base64'),
  };
  const definition = cronTabs();
  definition['spec'] = {
    ...(definition['spec'] as object),
    versions: [versionWith('v1', 'image'), { ...versionWith('v2', 'picture'), served: isV2Served }],
    conversion: { strategy: 'Webhook', webhook: { conversionReviewVersions: ['v1'], clientConfig } },
  };
  await create(definitionsPath, definition);
  await waitServed(server.admin, `crontabs.${group}`);
  const cronTab = { apiVersion: `${group}/v1`, kind: 'CronTab', metadata: { name: 'a' }, spec: { image: 'i' } };
  return {
    ...setup,
    post,
    create,
    cronTab,
    tryCronTab: () => post(`${cronTabsPath}?dryRun=All`, cronTab),
    breakConversion: () => hooks.raw('/convert', { code: 500, body: 'down' }),
    installPolicy: async (sort: string, spec: object, binding: object = {}): Promise<void> => {
      const path = `/apis/admissionregistration.k8s.io/v1/${sort}admission`;
      const actions = sort === 'validating' && { validationActions: ['Deny'] };
      await create(`${path}policies`, { metadata: { name: 'p' }, spec });
      await create(`${path}policybindings`, {
        metadata: { name: 'b' },
        spec: { policyName: 'p', ...actions, ...binding },
      });
    },
  };
}

/** Returns the part of a policy's spec that puts the value of a CEL expression in the response. */
function showing(sort: string, expression: string): object {
  if (sort === 'validating')
    return { validations: [{ expression: 'false', messageExpression: `'saw ' + ${expression}` }] };
  const patch = `[JSONPatch{op: 'add', path: '/metadata/annotations', value: {'a': 'saw ' + ${expression}}}]`;
  return { reinvocationPolicy: 'Never', mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression: patch } }] };
}

for (const [sort, paramRef] of [
  ['validating', { name: 'a' }],
  ['mutating', { selector: {} }],
] as const) {
  const shown = async (t: Test, paramKind: object, expression: string): Promise<string> => {
    const { create, post, cronTab, installPolicy } = await start(t);
    await create(cronTabsPath, cronTab);
    await create('/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers', {
      metadata: { name: 'a' },
      spec: { maxReplicas: 2, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' } },
    });
    const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['secrets'] }];
    const spec = {
      paramKind,
      matchConstraints: { resourceRules },
      ...showing(sort, `params.apiVersion + ' ' + ${expression}`),
    };
    await installPolicy(sort, spec, { paramRef: { ...paramRef, parameterNotFoundAction: 'Deny' } });
    const ask = () => post('/api/v1/namespaces/default/secrets?dryRun=All', { metadata: { name: 'a' } });
    return (await until(ask, ({ text }) => text.includes('saw '))).text;
  };

  void t.test(`a ${sort} policy gets custom params in the version of paramKind`, async (t) => {
    const text = await shown(t, { apiVersion: `${group}/v2`, kind: 'CronTab' }, 'params.spec.picture');
    t.match(text, /saw stable.example.com\/v2 i"/);
  });

  void t.test(`a ${sort} policy gets built-in params in the version of paramKind`, async (t) => {
    const paramKind = { apiVersion: 'autoscaling/v1', kind: 'HorizontalPodAutoscaler' };
    t.match(await shown(t, paramKind, 'string(params.spec.targetCPUUtilizationPercentage)'), /saw autoscaling\/v1 80"/);
  });
}

for (const [sort, failurePolicy, status, text] of [
  ['validating', 'Fail', 422, /failed to configure binding: failed to convert object version: conversion webhook/],
  ['validating', 'Ignore', 201, /"image":"i"/],
  ['mutating', 'Fail', 403, /denied request: failed to configure policy: conversion webhook/],
  ['mutating', 'Ignore', 201, /"image":"i"/],
] as const) {
  void t.test(`a ${sort} policy with ${failurePolicy} gives ${status} if the conversion fails`, async (t) => {
    const { installPolicy, tryCronTab, breakConversion } = await start(t);
    await installPolicy(sort, {
      failurePolicy,
      matchConstraints: { resourceRules: [v2Rule] },
      ...showing(sort, 'object.spec.picture'),
    });
    t.match((await until(tryCronTab, ({ text }) => text.includes('saw i'))).text, /saw i/);
    breakConversion();
    t.match(await tryCronTab(), { status, text });
  });
}

for (const sort of ['validating', 'mutating'] as const) {
  void t.test(`a ${sort} webhook with Ignore is not skipped if the conversion fails`, async (t) => {
    const setup = await start(t);
    setup.hooks.at('/deny', () => ({ allowed: false }));
    await install(setup, sort, 'deny', { rules: [v2Rule], failurePolicy: 'Ignore' });
    t.equal((await until(setup.tryCronTab, ({ status }) => status === 400)).status, 400);
    setup.breakConversion();
    t.match((await setup.tryCronTab()).json, { code: 500, message: /^Internal error occurred: conversion webhook/ });
  });
}

void t.test('a conversion for a mutating webhook adds no generation to a new object', async (t) => {
  const setup = await start(t);
  setup.hooks.at('/deny', () => ({ allowed: false }));
  await install(setup, 'mutating', 'deny', { rules: [v2Rule] });
  await until(setup.tryCronTab, ({ status }) => status === 400);
  const object = setup.hooks.seen.find(({ path }) => path.startsWith('/deny'))?.review.request['object'] as KubeObject;
  t.strictSame(object['spec'], { picture: 'i' });
  t.equal(object.metadata?.generation, undefined);
});

for (const sort of ['validating', 'mutating']) {
  void t.test(`a ${sort} policy for a version that is not served applies to the other versions`, async (t) => {
    const { server, installPolicy, tryCronTab } = await start(t, false);
    await installPolicy(sort, {
      matchConstraints: { resourceRules: [v2Rule] },
      ...showing(sort, 'object.spec.picture'),
    });
    t.match((await until(tryCronTab, ({ text }) => text.includes('saw i'))).text, /saw i/);
    t.equal((await server.admin.request('GET', `/apis/${group}/v2/crontabs`)).status, 404);
  });
}

const addLabel = `[JSONPatch{op: 'add', path: '/metadata/labels', value: {'seen': 'yes'}}]`;
const patching = (...expressions: string[]): object => ({
  reinvocationPolicy: 'Never',
  mutations: expressions.map((expression) =>
    expression.startsWith('[')
      ? { patchType: 'JSONPatch', jsonPatch: { expression } }
      : { patchType: 'ApplyConfiguration', applyConfiguration: { expression } },
  ),
});

for (const mutation of [addLabel, `Object{metadata: Object.metadata{labels: {'seen': 'yes'}}}`]) {
  void t.test(`a mutation in another version keeps the fields that it does not know: ${mutation}`, async (t) => {
    const { installPolicy, tryCronTab, hooks } = await start(t);
    hooks.at('/convert', ({ request }) => ({
      result: { status: 'Success' },
      convertedObjects: (request['objects'] as object[]).map((one) => ({
        ...one,
        apiVersion: request['desiredAPIVersion'],
      })),
    }));
    await installPolicy('mutating', { matchConstraints: { resourceRules: [v2Rule] }, ...patching(mutation) });
    t.match((await until(tryCronTab, ({ text }) => text.includes('seen'))).json, { spec: { image: 'i' } });
  });
}

void t.test('a mutation sees what the previous one wrote, although a conversion would lose it', async (t) => {
  const { installPolicy, tryCronTab } = await start(t);
  const write = `[JSONPatch{op: 'add', path: '/spec/note', value: 'seen'}]`;
  const read = `[JSONPatch{op: 'add', path: '/spec/picture', value: object.spec.note}]`;
  await installPolicy('mutating', { matchConstraints: { resourceRules: [v2Rule] }, ...patching(write, read) });
  t.match((await until(tryCronTab, ({ text }) => !text.includes('"image":"i"'))).json, { spec: { image: 'seen' } });
});

void t.test('a policy finds its parameters while their definition changes', async (t) => {
  const { server, create, post, cronTab, installPolicy } = await start(t);
  await create(cronTabsPath, cronTab);
  const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['secrets'] }];
  const paramKind = { apiVersion: `${group}/v2`, kind: 'CronTab' };
  const spec = { paramKind, matchConstraints: { resourceRules }, ...showing('validating', 'params.spec.picture') };
  await installPolicy('validating', spec, { paramRef: { selector: {}, parameterNotFoundAction: 'Deny' } });
  const ask = () => post('/api/v1/namespaces/default/secrets?dryRun=All', { metadata: { name: 'a' } });
  await until(ask, ({ text }) => text.includes('saw i'));
  for (let round = 0; round < 5; round++) {
    const body = [{ op: 'add', path: '/spec/versions/0/schema/openAPIV3Schema/description', value: `${round}` }];
    const headers = { 'content-type': 'application/json-patch+json' };
    const changed = await server.admin.request('PATCH', `${definitionsPath}/crontabs.${group}`, { body, headers });
    t.equal(changed.status, 200);
    for (let i = 0; i < 5; i++) t.match((await ask()).text, /saw i/);
  }
});
