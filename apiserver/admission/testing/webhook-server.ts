/** Sets up a webhook server and an API server that calls it. */
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { Test } from 'tap';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import { TestCa } from '../../../testing/certificates.ts';
import { startTestServer, type TestServer } from '../../../testing/api-server.ts';
import { eventually } from '../../../testing/eventually.ts';
import type { RestAnswer } from '../../../client/rest-client.ts';

const registration = '/apis/admissionregistration.k8s.io/v1';
const configMaps = '/api/v1/namespaces/default/configmaps';

interface Review {
  readonly apiVersion: string;
  readonly kind: string;
  readonly request: { readonly uid: string; readonly name?: string; readonly operation: string } & Record<
    string,
    unknown
  >;
}

type Respond = (review: Review) => object;

/** An HTTPS server with a configurable response for each path. */
class WebhookServer {
  readonly seen: { path: string; review: Review }[] = [];
  readonly #server: Server;
  readonly #paths = new Map<string, (review: Review) => { code: number; body: string } | undefined>();

  private constructor(server: Server) {
    this.#server = server;
  }

  static async start(ca: TestCa): Promise<WebhookServer> {
    const pair = await ca.issue('CN=hook', { names: ['hook.default.svc'] });
    const holder: { hooks?: WebhookServer } = {};
    const server = createServer(pair, (request, response) => {
      const chunks: Buffer[] = [];
      request.on('data', (chunk: Buffer) => chunks.push(chunk));
      request.on('end', () => {
        const path = request.url ?? '';
        const review = JSON.parse(Buffer.concat(chunks).toString()) as Review;
        holder.hooks?.seen.push({ path, review });
        const answer = holder.hooks?.respond(path.split('?')[0]!, review);
        if (answer === undefined) return;
        response.writeHead(answer.code, { 'content-type': 'application/json' }).end(answer.body);
      });
    });
    await new Promise<void>((resolve) => {
      server.listen(0, '0.0.0.0', resolve);
    });
    holder.hooks = new WebhookServer(server);
    return holder.hooks;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Makes `path` return a review of the request's kind whose `response` is `{uid, ...what(review)}`. */
  at(path: string, what: Respond): void {
    this.#paths.set(path, (review) => {
      const response = { uid: review.request.uid, ...what(review) };
      return { code: 200, body: JSON.stringify({ apiVersion: review.apiVersion, kind: review.kind, response }) };
    });
  }

  raw(path: string, answer: { code: number; body: string } | undefined): void {
    this.#paths.set(path, () => answer);
  }

  respond(path: string, review: Review): { code: number; body: string } | undefined {
    return this.#paths.get(path)?.(review) ?? (this.#paths.has(path) ? undefined : { code: 404, body: '' });
  }

  stop(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }
}

interface Setup {
  readonly server: TestServer;
  readonly hooks: WebhookServer;
  readonly ca: TestCa;
}

export const setUp = async (t: Test): Promise<Setup> => {
  const ca = await TestCa.make();
  const hooks = await WebhookServer.start(ca);
  const server = await startTestServer({ ca });
  t.teardown(async () => {
    await server.stop();
    hooks.stop();
  });
  return { server, hooks, ca };
};

const rule = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] };

type WebhookKind = 'mutating' | 'validating';

/** Creates a webhook configuration that sends ConfigMap creations to the path `/<name>` of the webhook server. */
export const install = async (
  { server, hooks, ca }: Setup,
  sort: WebhookKind,
  name: string,
  change: object = {},
): Promise<RestAnswer> => {
  const kind = `${sort === 'mutating' ? 'Mutating' : 'Validating'}WebhookConfiguration`;
  const caBundle = Buffer.from(ca.cert).toString('base64');
  const webhook = {
    name: `${name}.example.com`,
    clientConfig: { url: `https://127.0.0.1:${hooks.port}/${name}`, caBundle },
    rules: [rule],
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    ...change,
  };
  const body = { apiVersion: 'admissionregistration.k8s.io/v1', kind, metadata: { name }, webhooks: [webhook] };
  const made = await server.admin.request('POST', `${registration}/${sort}webhookconfigurations`, { body });
  if (made.status !== 201) throw new Error(made.text);
  return made;
};

/** Deletes all webhook configurations, and waits until the API server no longer calls the webhooks. */
export const removeAll = async (setup: Setup): Promise<void> => {
  for (const sort of ['mutating', 'validating']) {
    await setup.server.admin.request('DELETE', `${registration}/${sort}webhookconfigurations`);
  }
  const isAsSent = ({ status, json }: RestAnswer): boolean =>
    status === 201 && JSON.stringify(json['data']) === JSON.stringify(data);
  await until(() => configMapCreator(setup)('a'), isAsSent);
};

/** Repeats a request until the response is as wanted, because webhooks and policies apply after a short delay. */
export const until = (ask: () => Promise<RestAnswer>, wanted: (answer: RestAnswer) => boolean): Promise<RestAnswer> =>
  eventually(`a response satisfies ${String(wanted)}`, async () => {
    const answer = await ask();
    return wanted(answer) ? answer : undefined;
  });

const data = { a: 'b' };

export const configMapCreator =
  ({ server }: Setup, query = '?dryRun=All') =>
  (name: string, metadata: object = {}): Promise<RestAnswer> => {
    const body: KubeObject = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, ...metadata }, data };
    return server.admin.request('POST', `${configMaps}${query}`, { body });
  };

export const patch = (...operations: object[]): object => ({
  allowed: true,
  patchType: 'JSONPatch',
  patch: Buffer.from(JSON.stringify(operations)).toString('base64'),
});
