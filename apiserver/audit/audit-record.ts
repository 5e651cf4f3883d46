import { isIP } from 'node:net';
import { rfc3339Micro } from '../../base/clock.ts';
import { exactJson, withMarkedIntegers } from '../../api/meta/large-integer.ts';
import { decodeObject, hasProtobufPrefix, protobufMediaType } from '../../api/codec/protobuf.ts';
import { parseYaml } from '../../api/codec/yaml.ts';
import type { Status } from '../../api/types/meta-v1.ts';
import type { AuditTrail, RequestContext } from '../request/request-context.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { type User, userInfoOf } from '../../api/meta/user.ts';
import type { AuditDecision, AuditStage } from './audit-policy.ts';

/** Receives events, each as one line of JSON. `write` returns false if the event was lost. */
export interface AuditSink {
  write(event: string): boolean;
  /** flushes the buffered events */
  close(): Promise<void>;
}

const userAgentCharactersMax = 1024;
/** The first fields of each event. The items of an EventList omit them. */
export const eventHead = '{"kind":"Event","apiVersion":"audit.k8s.io/v1",';

/** Returns the IPs in X-Forwarded-For and X-Real-IP, which clients can spoof, and then the connection's remote IP. */
function sourceIps({ headers, remoteAddress }: RequestContext): string[] {
  const listed = [headers['x-forwarded-for'] ?? []].flat().join(',').split(',');
  const real = [headers['x-real-ip'] ?? []].flat();
  const ips = listed.map((ip) => ip.trim()).filter((ip) => isIP(ip) !== 0);
  for (const ip of real) if (isIP(ip) !== 0 && !ips.includes(ip)) ips.push(ip);
  const own = remoteAddress.replace(/^::ffff:/, '');
  if (own !== '' && ips.at(-1) !== own) ips.push(own);
  return ips;
}

/** Returns undefined if the bytes cannot be decoded. */
function objectIn(bytes: Uint8Array, contentType: string): KubeObject | undefined {
  try {
    if (hasProtobufPrefix(bytes)) return decodeObject(bytes);
    const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('utf8');
    return (/yaml/i.test(contentType) ? parseYaml(text).value : JSON.parse(withMarkedIntegers(text))) as KubeObject;
  } catch {
    return undefined; // the request handler reports the error to the client
  }
}

function withoutManagedFields(object: unknown): unknown {
  if (typeof object !== 'object' || object === null || Array.isArray(object)) return object;
  const { metadata, items, ...rest } = object as KubeObject;
  const bare = { ...metadata };
  delete bare.managedFields;
  return {
    ...rest,
    ...(metadata !== undefined && { metadata: bare }),
    ...(items !== undefined && { items: Array.isArray(items) ? items.map(withoutManagedFields) : items }),
  };
}

function responseStatus(status: Status, code: number | undefined): object {
  const { kind: _, apiVersion: __, ...rest } = status;
  return { ...rest, metadata: {}, code };
}

const statusCharactersMax = 1_000_000;
const decisionAnnotation = 'authorization.k8s.io/decision';

/** Audits one request: writes an audit event for each stage, such as RequestReceived and ResponseComplete. */
export class AuditRecord implements AuditTrail {
  readonly #ctx: RequestContext;
  readonly #decision: AuditDecision;
  readonly #sink: AuditSink;
  readonly #nowMs: () => number;
  readonly #receivedMs: number;
  readonly #annotations: Record<string, string> = {};
  readonly #user: User | undefined;
  #requestObject: unknown;
  #hasReadRequest = false;
  #impersonated: User | undefined;
  #status: object | undefined;
  #responseObject: unknown;

  constructor(ctx: RequestContext, decision: AuditDecision, sink: AuditSink, nowMs: () => number) {
    this.#ctx = ctx;
    this.#decision = decision;
    this.#sink = sink;
    this.#nowMs = nowMs;
    this.#receivedMs = nowMs();
    this.#user = ctx.user;
  }

  /** A second value for the same key is ignored. */
  annotate(key: string, value: string): void {
    this.#annotations[key] ??= value;
  }

  impersonates(user: User): void {
    this.#impersonated = user;
  }

  /** Reads the body once, and only after authorization, because decoding is expensive. */
  #readRequest(): void {
    const { body, info, headers } = this.#ctx;
    if (this.#hasReadRequest || this.#annotations[decisionAnnotation] !== 'allow') return;
    this.#hasReadRequest = true;
    if (body.length > 0 && info.isResourceRequest) {
      this.#requestObject = objectIn(body, headers['content-type'] ?? '');
    }
  }

  get #wantsResponse(): boolean {
    return this.#decision.level === 'RequestResponse' && this.#ctx.info.isResourceRequest;
  }

  /** Called when the response starts. `body` is undefined if the response is a stream. */
  answered(code: number, contentType: string, body: Uint8Array | undefined): void {
    this.#status ??= { metadata: {}, code };
    if (body === undefined) return;
    const isStatus = body.length < statusCharactersMax && (code >= 400 || this.#ctx.method === 'DELETE');
    if (!this.#wantsResponse && !isStatus) return;
    if (!/^application\/(json|yaml)/.test(contentType) && contentType !== protobufMediaType) return;
    const object = objectIn(body, contentType);
    if (object?.kind === 'Status' && object.apiVersion === 'v1') this.#status = responseStatus(object, code);
    if (this.#wantsResponse) this.#responseObject = object;
  }

  failed(status: Status): void {
    this.#status = responseStatus(status, status.code);
    if (this.#wantsResponse) this.#responseObject = status;
  }

  stage(stage: AuditStage): boolean {
    const { omitStages, level } = this.#decision;
    if (omitStages.has(stage)) return true;
    const ctx = this.#ctx;
    const isAnswer = stage !== 'RequestReceived';
    if (isAnswer) this.#readRequest();
    const withObjects = level === 'Request' || level === 'RequestResponse';
    const shown = (object: unknown): unknown =>
      this.#decision.omitManagedFields ? withoutManagedFields(object) : object;
    const userAgent = ctx.headers['user-agent'] ?? '';
    const event = {
      level,
      auditID: ctx.requestId,
      stage,
      requestURI: ctx.uri ?? ctx.info.path,
      verb: ctx.info.verb,
      user: this.#user === undefined ? {} : userInfoOf(this.#user),
      ...(this.#impersonated && { impersonatedUser: userInfoOf(this.#impersonated) }),
      sourceIPs: sourceIps(ctx),
      ...(userAgent !== '' && { userAgent: shortened(userAgent) }),
      ...(ctx.info.isResourceRequest && { objectRef: this.#objectRef(isAnswer && ctx.info.verb !== 'patch') }),
      ...(isAnswer && this.#status && { responseStatus: this.#status }),
      ...(isAnswer &&
        withObjects &&
        this.#requestObject !== undefined && { requestObject: shown(this.#requestObject) }),
      ...(isAnswer && this.#responseObject !== undefined && { responseObject: shown(this.#responseObject) }),
      requestReceivedTimestamp: rfc3339Micro(this.#receivedMs),
      stageTimestamp: rfc3339Micro(this.#nowMs()),
      ...(Object.keys(this.#annotations).length > 0 && { annotations: this.#annotations }),
    };
    return this.#sink.write(eventHead + exactJson(event).slice(1));
  }

  #objectRef(withObject: boolean): object {
    const { resource, namespace, name, group, version, subresource } = this.#ctx.info;
    const { metadata } = (withObject ? (this.#requestObject as KubeObject | undefined) : undefined) ?? {};
    const ref = {
      resource,
      namespace: namespace || metadata?.namespace,
      name: name || metadata?.name,
      uid: metadata?.uid,
      apiGroup: group,
      apiVersion: version,
      resourceVersion: metadata?.resourceVersion,
      subresource,
    };
    return Object.fromEntries(Object.entries(ref).filter(([, value]) => typeof value === 'string' && value !== ''));
  }
}

const shortened = (userAgent: string): string =>
  userAgent.length > userAgentCharactersMax ? `${userAgent.slice(0, userAgentCharactersMax)}...TRUNCATED` : userAgent;
