import { validateServiceStatusUpdate } from '../../api/kinds/core/service-validation.ts';
import { aggregateText, type FieldError } from '../../api/meta/field-error.ts';
import { validateLabels } from '../../api/meta/labels.ts';
import type { LoadBalancerStatus, Service } from '../../api/types/core-v1.ts';
import { decodeShape, type Decoded, type Shape } from '../../base/json-shape.ts';
import { callProvider } from './provider-call.ts';
import type { CloudProvider, Instances, LoadBalancers, Routes } from './provider.ts';

/** Clouds may need minutes to create a load balancer. */
const callMsMax = 300_000;

const statusShape = {
  ingress: {
    '[]': {
      ip: 'string',
      hostname: 'string',
      ipMode: 'string',
      ports: { '[]': { port: 'number', protocol: 'string', error: 'string' } },
    },
  },
} as const;

const metadataShape = {
  providerId: 'string',
  addresses: { '[]': { type: 'string', address: 'string' } },
  podCidrs: { '[]': 'string' },
  instanceType: 'string',
  zone: 'string',
  region: 'string',
  labels: { '*': 'string' },
} as const;

const decoded = <const S extends Shape>(result: unknown, shape: S): Decoded<S> | undefined =>
  decodeShape({ result }, { result: shape }).result;

function refuseIfAny(errors: readonly FieldError[]): void {
  if (errors.length > 0) throw new Error(`result is invalid: ${aggregateText(errors)}`);
}

function booleanOf(result: unknown): boolean {
  if (typeof result !== 'boolean') throw new Error(`result must be true or false, but its type is ${typeof result}`);
  return result;
}

function metadataOf(result: unknown): unknown {
  const metadata = decoded(result, metadataShape);
  if (metadata === undefined) return undefined;
  if (!metadata.providerId) throw new Error('result must have a providerId');
  if (!metadata.addresses?.every(({ type, address }) => type && address)) {
    throw new Error('result must have addresses, a list of { type, address }');
  }
  refuseIfAny(validateLabels(metadata.labels, 'labels'));
  return metadata;
}

/** Accepts only a status that the API server accepts for this Service. */
function statusOf(result: unknown, service: Service): LoadBalancerStatus | undefined {
  const status = decoded(result, statusShape) as LoadBalancerStatus | undefined;
  // the API server sets this default before it validates
  const ingress = (status?.ingress ?? []).map((entry) => (entry.ip ? { ipMode: 'VIP', ...entry } : entry));
  const updated = { spec: { type: 'LoadBalancer' }, status: { loadBalancer: { ingress } } };
  refuseIfAny(validateServiceStatusUpdate(updated, service));
  return status;
}

function ensuredStatusOf(result: unknown, service: Service): LoadBalancerStatus {
  const status = typeof result === 'object' ? statusOf(result, service) : undefined;
  if (status?.ingress?.some(({ ip, hostname }) => ip || hostname)) return status;
  throw new Error('result must have an address, as in { ingress: [{ ip }] } or { ingress: [{ hostname }] }');
}

function routesOf(result: unknown): unknown {
  const routes = decoded(result, { '[]': { node: 'string', cidr: 'string' } });
  if (!routes?.every(({ cidr }) => cidr)) throw new Error('result must be a list of { node, cidr }');
  return result; // `delete` gets these objects back, and may need their other fields, such as an id
}

const ignored = (): undefined => undefined;

/** One check for each provider method. A check gets the method's result and the method's first argument. */
export const resultChecks = {
  instances: { exists: booleanOf, isShutDown: booleanOf, metadata: metadataOf },
  loadBalancers: { get: statusOf, ensure: ensuredStatusOf, update: ignored, delete: ignored },
  routes: { list: routesOf, create: ignored, delete: ignored },
} as const;

/**
 * A user's provider, as the controllers and the conformance checks see it. Each method either resolves with a valid
 * result, or rejects with an error that names the provider and the method.
 */
export class CheckedProvider implements CloudProvider {
  readonly original: CloudProvider;
  readonly name: string;
  readonly instances: Instances | undefined;
  readonly loadBalancers: LoadBalancers | undefined;
  readonly routes: Routes | undefined;
  readonly #timeoutMs: number;

  constructor(original: CloudProvider, timeoutMs = callMsMax) {
    this.original = original;
    this.name = original.name;
    this.#timeoutMs = timeoutMs;
    this.instances = this.#part('instances');
    this.loadBalancers = this.#part('loadBalancers');
    this.routes = this.#part('routes');
  }

  stop(): Promise<void> {
    return this.#call('stop', async () => this.original.stop?.());
  }

  #part<Name extends keyof typeof resultChecks>(name: Name): CloudProvider[Name] {
    const part = this.original[name] as Readonly<Record<string, unknown>> | undefined;
    if (!part) return undefined;
    const methods = Object.entries(resultChecks[name]).map(([method, check]) => [
      method,
      (...args: unknown[]) =>
        this.#call(`${name}.${method}`, async () => {
          const own = part[method];
          if (typeof own !== 'function') throw new Error('the method is missing');
          return (check as (result: unknown, subject: unknown) => unknown)(await own.apply(part, args), args[0]);
        }),
    ]);
    return Object.fromEntries(methods) as CloudProvider[Name];
  }

  #call<T>(method: string, work: () => Promise<T>): Promise<T> {
    return callProvider(`cloud provider ${this.name}: ${method}()`, this.#timeoutMs, work);
  }
}
