import { parse } from 'yaml';
import { decodeObject } from '../../api/codec/protobuf.ts';
import { startTestServer, type TestServer } from '../../testing/api-server.ts';
import { allGroups } from '../kinds/all-groups.ts';
import { readAnswers } from '../kinds/answers.ts';
import { targetsOf, type Target } from './discovered.ts';
import { RawClient, type RawAnswer } from './raw-client.ts';
import { RequestSource, type FuzzRequest } from './requests.ts';
import { SchemaValues, type Schema } from './schema-values.ts';
import { problemOf } from './verdict.ts';

export interface Failure {
  readonly index: number;
  readonly why: string;
  readonly request: FuzzRequest;
}

/**
 * The maximum CPU time per request, for client and server together. On a slow CPU, the limit rises to `shareOfStartMax`
 * times the CPU time of the session's startup.
 */
const cpuMsMax = 1_500;
const shareOfStartMax = 0.5;
const cpuMsSince = (before?: NodeJS.CpuUsage): number => {
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
};
const checkPeriod = 8;

/** API groups whose objects make the server refuse or redirect other requests. The fuzzer deletes such objects. */
const interferingGroups: ReadonlySet<string> = new Set([
  'admissionregistration.k8s.io',
  'apiregistration.k8s.io',
  'flowcontrol.apiserver.k8s.io',
]);
const interferes = ({ group, resource }: Target): boolean =>
  interferingGroups.has(group) || resource === 'resourcequotas';

const tableForm = 'application/json;as=Table;v=v1;g=meta.k8s.io';
const protobufForm = 'application/vnd.kubernetes.protobuf';
const documentForm = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
const jsonOf = ({ body }: RawAnswer): Record<string, unknown> => JSON.parse(body.toString()) as Record<string, unknown>;

const namespace = 'fuzz';

/** Returns objects that a real kube-apiserver has accepted, keyed by the path of their collection. */
function validObjects(): Map<string, object[]> {
  const found = new Map<string, object[]>();
  for (const { name, cases } of allGroups) {
    const answers = readAnswers(name);
    for (const { title, method, path, body } of cases) {
      if (method !== 'POST' || typeof body !== 'object' || body === null || answers.get(title)?.status !== 201)
        continue;
      const at = (path.split('?')[0] ?? '').replaceAll('{ns}', namespace);
      found.set(at, [...(found.get(at) ?? []), body]);
    }
  }
  return found;
}

/** Runs server and fuzzer in one process, so that the fuzzer can detect prototype pollution and high CPU use. */
export class FuzzSession {
  readonly #server: TestServer;
  readonly #client: RawClient;
  readonly #source: RequestSource;
  readonly #targets: readonly Target[];
  readonly #prototype = Object.getOwnPropertyNames(Object.prototype).join();
  readonly codes = new Map<number, number>();
  last: FuzzRequest | undefined;
  #cpuMsMax = cpuMsMax;

  constructor(server: TestServer, client: RawClient, targets: readonly Target[], source: RequestSource) {
    this.#server = server;
    this.#client = client;
    this.#targets = targets;
    this.#source = source;
  }

  static async start(seed: number): Promise<FuzzSession> {
    const before = process.cpuUsage();
    const server = await startTestServer();
    const { admin, ca } = server;
    const client = new RawClient(server.server.port, ca.cert, await ca.issue('O=system:masters,CN=admin'));
    const valid = validObjects();
    await admin.request('POST', '/api/v1/namespaces', { body: { metadata: { name: namespace } } });
    await admin.request('POST', `/api/v1/namespaces/${namespace}/serviceaccounts`, {
      body: { metadata: { name: 'default' } },
    });
    const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
    for (const body of valid.get(definitions) ?? []) await admin.request('POST', definitions, { body });
    const documents = await Promise.all(
      ['/api', '/apis'].map(async (path) =>
        jsonOf(await client.send({ method: 'GET', path, headers: { accept: documentForm } })),
      ),
    );
    const openApi = jsonOf(await client.send({ method: 'GET', path: '/openapi/v2' }));
    const schemas = new SchemaValues(openApi['definitions'] as Record<string, Schema>);
    const targets = targetsOf(documents, namespace, valid, schemas);
    const read = async (path: string): Promise<object | undefined> => {
      const answer = await client.send({ method: 'GET', path });
      return answer.status === 200 ? jsonOf(answer) : undefined;
    };
    const session = new FuzzSession(server, client, targets, new RequestSource(seed, targets, schemas, read));
    session.#cpuMsMax = Math.max(cpuMsMax, shareOfStartMax * cpuMsSince(before));
    return session;
  }

  /** Sends request `index`. Resolves with the failure, if any. */
  async step(index: number): Promise<Failure | undefined> {
    const request = await this.#source.request(index);
    this.last = request;
    const cpu = process.cpuUsage();
    let why: string | undefined;
    try {
      const answer = await this.#client.send(request);
      this.codes.set(answer.status, (this.codes.get(answer.status) ?? 0) + 1);
      why = problemOf(request, answer);
      const cpuMs = cpuMsSince(cpu);
      if (cpuMs > this.#cpuMsMax) why ??= `took ${cpuMs.toFixed(0)} ms of CPU`;
      why ??= await this.#aftermath(index, request, answer);
    } catch (error) {
      why = `no answer: ${String(error)}`;
    }
    if (Object.getOwnPropertyNames(Object.prototype).join() !== this.#prototype) why ??= 'Object.prototype is polluted';
    return why === undefined ? undefined : { index, why, request };
  }

  async #aftermath(index: number, request: FuzzRequest, answer: RawAnswer): Promise<string | undefined> {
    const { target, method } = request;
    if (answer.status >= 300 || method === 'GET' || method === 'HEAD') return undefined;
    if (index % checkPeriod !== 0 && !interferes(target)) return undefined;
    const why = await this.readable(target);
    if (interferes(target)) await this.#client.send({ method: 'DELETE', path: target.path });
    return why;
  }

  /** Checks that each stored object can be read in every format, and written back unchanged. */
  async readable(target: Target): Promise<string | undefined> {
    if (!target.verbs.includes('list')) return undefined;
    const get = (accept: string): Promise<RawAnswer> =>
      this.#client.send({ method: 'GET', path: target.path, headers: { accept } });
    if ((await get('application/json')).status === 404) return undefined; // its CRD was deleted
    const json = await get('application/json');
    const table = await get(tableForm);
    const yaml = await get('application/yaml');
    const answers = { json, table, yaml, protobuf: await get(protobufForm) };
    for (const [form, { status, body }] of Object.entries(answers)) {
      if (status !== 200 && !(status === 406 && form === 'protobuf'))
        return `${target.path} as ${form}: ${body.toString()}`;
    }
    const items = jsonOf(json)['items'] as { metadata: { name: string } }[];
    const rows = jsonOf(table)['rows'] as unknown[];
    const { items: inYaml } = parse(yaml.body.toString(), { maxAliasCount: 0 }) as { items: unknown[] };
    // the server itself changes the status of APIServices, so two reads may differ
    const isQuiet = target.group !== 'apiregistration.k8s.io';
    if (isQuiet && JSON.stringify(inYaml) !== JSON.stringify(items)) return `${target.path}: YAML and JSON differ`;
    if (rows.length !== items.length) return `${target.path}: ${rows.length} rows for ${items.length} objects`;
    if (answers.protobuf.status === 200) {
      const decoded = decodeObject(answers.protobuf.body) as { items?: unknown[] };
      if ((decoded.items ?? []).length !== items.length) return `${target.path}: protobuf lacks objects`;
    }
    if (!isQuiet || !target.verbs.includes('update')) return undefined;
    for (const item of items) {
      const { apiVersion, kind } = {
        apiVersion: target.group === '' ? 'v1' : `${target.group}/${target.version}`,
        kind: target.kind,
      };
      const path = `${target.path}/${encodeURIComponent(item.metadata.name)}?dryRun=All`;
      const body = Buffer.from(JSON.stringify({ ...item, apiVersion, kind }));
      const back = await this.#client.send({
        method: 'PUT',
        path,
        headers: { 'content-type': 'application/json' },
        body,
      });
      // as in Kubernetes, a new LimitRange also applies to updates of older claims
      if (back.body.includes('storage usage per PersistentVolumeClaim')) continue;
      if (back.status !== 200) return `${path} refuses a PUT of the unchanged stored object: ${back.body.toString()}`;
    }
    return undefined;
  }

  /** Checks at the end that all objects are readable, and that the server is healthy and accepts a valid request. */
  async problems(): Promise<string[]> {
    const found: string[] = [];
    for (const target of this.#targets) found.push((await this.readable(target)) ?? '');
    const ready = await this.#client.send({ method: 'GET', path: '/readyz?verbose' });
    if (ready.status !== 200) found.push(ready.body.toString());
    const body = { metadata: { name: 'well' }, data: { a: 'b' } };
    const made = await this.#server.admin.request('POST', '/api/v1/namespaces/default/configmaps', { body });
    if (made.status !== 201) found.push(made.text);
    return found.filter((text) => text !== '');
  }

  async stop(): Promise<void> {
    this.#client.close();
    await this.#server.stop();
  }
}
