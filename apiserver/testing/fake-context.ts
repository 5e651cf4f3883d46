/** A fake request context, reply and store, to test the API server's stages and routes without a network. */
import type { IncomingHttpHeaders } from 'node:http';
import type { ObjectStore } from '../objects/object-store.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { Reply } from '../request/reply.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { User } from '../../api/meta/user.ts';

export class FakeReply implements Reply {
  code = 0;
  contentType = '';
  body = '';
  readonly bytes: Uint8Array[] = [];
  readonly headers: Record<string, string> = {};
  readonly warnings: string[] = [];
  readonly taken = Promise.resolve();
  isCut = false;

  get sent(): boolean {
    return this.code !== 0;
  }
  header(name: string, value: string | readonly string[]): void {
    this.headers[name] = String(value);
  }
  warn(text: string): void {
    this.warnings.push(text);
  }
  send(code: number, contentType: string, body: string | Uint8Array | readonly Uint8Array[]): void {
    this.code = code;
    this.contentType = contentType;
    if (typeof body === 'string') this.body = body;
    else this.bytes.push(...(body instanceof Uint8Array ? [body] : body));
  }
  json(code: number, value: unknown): void {
    this.send(code, 'application/json', JSON.stringify(value));
  }
  cut(): void {
    this.isCut = true;
  }
  stream(): never {
    throw new Error('FakeReply does not support streams');
  }
}

export interface FakeRequest {
  readonly path?: string;
  readonly method?: string;
  readonly headers?: IncomingHttpHeaders;
  readonly info?: Partial<RequestInfo>;
  readonly user?: User;
  readonly clientCertificate?: RequestContext['clientCertificate'];
}

export interface FakeContext extends RequestContext {
  readonly reply: FakeReply;
}

export function requestInfo(info: Partial<RequestInfo>): RequestInfo {
  return {
    isResourceRequest: info.resource !== undefined,
    verb: 'get',
    path: '/',
    group: '',
    version: 'v1',
    resource: '',
    subresource: '',
    namespace: '',
    name: '',
    ...info,
  };
}

export function fakeContext(request: FakeRequest = {}): FakeContext {
  const [path = '/', query = ''] = (request.path ?? '/').split('?');
  return {
    info: requestInfo({ path, ...request.info }),
    method: request.method ?? 'GET',
    headers: request.headers ?? {},
    query: new URLSearchParams(query),
    body: new Uint8Array(),
    clientCertificate: request.clientCertificate,
    remoteAddress: '127.0.0.1',
    requestId: 'test',
    signal: new AbortController().signal,
    reply: new FakeReply(),
    user: request.user,
    startedMs: 0,
  };
}

/** Keeps objects in memory by `group/resource`. */
export class FakeStore implements ObjectStore {
  readonly objects = new Map<string, KubeObject[]>();

  list(group: string, resource: string, namespace?: string): Promise<readonly KubeObject[]> {
    const all = this.objects.get(`${group}/${resource}`) ?? [];
    return Promise.resolve(namespace ? all.filter((object) => object.metadata?.namespace === namespace) : all);
  }
  getCached(group: string, resource: string, namespace: string, name: string): KubeObject | undefined {
    const isIt = ({ metadata }: KubeObject): boolean =>
      metadata?.name === name && (namespace === '' || metadata.namespace === namespace);
    return this.objects.get(`${group}/${resource}`)?.find(isIt);
  }
  get(group: string, resource: string, namespace: string, name: string): Promise<KubeObject | undefined> {
    return Promise.resolve(this.getCached(group, resource, namespace, name));
  }
  getNow(...place: Parameters<FakeStore['get']>): Promise<KubeObject | undefined> {
    return this.get(...place);
  }
  async ensure(group: string, resource: string, object: KubeObject): Promise<boolean> {
    const { namespace = '', name = '' } = object.metadata ?? {};
    if ((await this.get(group, resource, namespace, name)) !== undefined) return false;
    const key = `${group}/${resource}`;
    this.objects.set(key, [...(this.objects.get(key) ?? []), object]);
    return true;
  }
  update(group: string, resource: string, object: KubeObject): Promise<KubeObject> {
    const key = `${group}/${resource}`;
    const { namespace, name } = object.metadata ?? {};
    const isIt = ({ metadata }: KubeObject): boolean => metadata?.name === name && metadata?.namespace === namespace;
    this.objects.set(
      key,
      (this.objects.get(key) ?? []).map((stored) => (isIt(stored) ? object : stored)),
    );
    return Promise.resolve(object);
  }
}
