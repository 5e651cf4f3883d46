import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { ServiceAccountTokens } from '../authentication/service-account-tokens.ts';
import type { Egress } from '../egress/egress.ts';
import type { KubeletConnections } from '../kubelet/kubelet-connections.ts';
import type { UsageSelection } from '../../api/pods/usage-ranges.ts';
import type { Printer } from '../printers/printer.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { ResourceVerb } from '../request/request-info.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import type { ObjectPlace, ObjectServices, ObjectWrite } from '../objects/object-write.ts';
import { managerOf } from './field-manager.ts';
import { operationOptions } from './request-options.ts';
import type { Storage } from '../storage/storage.ts';

/** the authorization verb that allows deleting objects that cannot be read from storage */
export const ignoreReadErrors = 'unsafe-delete-ignore-read-errors';

/** The dependencies that all request handlers of an API server share. */
export interface EndpointServices extends ObjectServices {
  readonly printer: Printer;
  readonly clock: Clock;
  readonly log: Log;
  /** checks a verb other than the request's own, such as `create` for a PUT of a new object; throws 403 if denied */
  authorize(ctx: RequestContext, verb: ResourceVerb | typeof ignoreReadErrors): Promise<void>;
  /** answers a TokenRequest; absent without a signing key */
  readonly tokenIssuer?: Pick<ServiceAccountTokens, 'audiences' | 'mint'>;
  /** every outbound connection to another server goes through this */
  readonly egress: Egress;
  /** reports the past resource usage of simulated nodes; absent in tests that do not need it */
  readonly simulatedHistory?: { report(node: string, selection: UsageSelection): Promise<object | undefined> };
  /** connects to the nodes; absent in tests that do not need them */
  readonly kubelets?: KubeletConnections;
  /** a watch ends after a random time between this value and twice this value; default: half an hour */
  readonly watchSecondsMin?: number;
}

/** One request for one resource. */
export interface ResourceRequest {
  readonly ctx: RequestContext;
  readonly entry: ResourceEntry;
  readonly storage: Storage;
  readonly services: EndpointServices;
}

/** Returns the resource, storage, namespace and name of a request's object. */
export const placeOf = ({ ctx, entry, storage }: ResourceRequest): ObjectPlace => ({
  entry,
  storage,
  namespace: ctx.info.namespace,
  name: ctx.info.name,
});

/** Describes the request as an ObjectWrite, which the functions in objects/ take. */
export function writeOf({ ctx, entry, storage, services }: ResourceRequest, dryRun: boolean): ObjectWrite {
  const { namespace, name, subresource } = ctx.info;
  return {
    entry,
    storage,
    services,
    namespace,
    name,
    subresource,
    dryRun,
    user: ctx.user,
    verb: ctx.info.verb,
    fieldManager: managerOf(ctx),
    options: operationOptions(ctx),
    bodyBytes: ctx.body.length,
    warn: (text) => ctx.reply.warn(text),
    annotate: (key, value) => ctx.audit?.annotate(key, value),
    hasTimedOut: () => ctx.reply.sent,
  };
}

export type VerbHandler = (request: ResourceRequest) => Promise<void>;

/** Returns the key prefix for a list or watch of one namespace or of all namespaces. */
export const listPrefix = (request: ResourceRequest): string => {
  const { entry, storage, ctx } = request;
  const { namespace } = ctx.info;
  return entry.info.namespaced && namespace !== '' ? `${storage.prefix}${namespace}/` : storage.prefix;
};
