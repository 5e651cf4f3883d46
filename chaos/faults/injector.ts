import { messageOf } from '../../base/message-of.ts';
import type { KubeClient } from '../../client/types.ts';
import type { ChaosCluster } from '../cluster/chaos-cluster.ts';
import type { Load } from '../load/load.ts';
import type { WebLoad } from '../load/web-load.ts';
import type { FaultDraw } from './fault-settings.ts';

export interface Injected {
  /** the details of the fault */
  readonly detail: string;
  /** Prolongs the fault beyond its scheduled duration, until the promise resolves. Returns a note for the report. */
  linger?(): Promise<string>;
  /** Ends the fault. If something went wrong, returns a description of it. */
  heal(): Promise<string | void> | void;
}

export interface InjectionContext {
  readonly cluster: ChaosCluster;
  readonly client: KubeClient;
  /** the chaos run's built-in clients (`load`) and test Deployment (`web`); absent if the run has none */
  readonly load?: Load;
  readonly web?: WebLoad;
  /** the targets, at least one */
  readonly victims: readonly string[];
  readonly scheduled: FaultDraw;
  /** aborts when the fault must end early */
  readonly signal: AbortSignal;
}

/** Begins a fault. Throws NotNowError if it has no target now. */
export type Inject = (injection: InjectionContext) => Promise<Injected>;

/** The fault is impossible now, for example because there is no snapshot to damage yet. */
export class NotNowError extends Error {
  override name = 'NotNowError';
}

/**
 * Postpones a fault if an API request that is needed to start it has failed. The failed request does not count as a
 * violation, because another fault may have taken the API down.
 */
export function postpone(error: unknown): never {
  throw new NotNowError(`a request to the API failed: ${messageOf(error)}`, { cause: error });
}

/** For a `catch`: postpones a fault because a replica does not answer, perhaps because of another fault. */
export function notNow(error: unknown): never {
  throw new NotNowError(messageOf(error));
}

export const victimOf = ({ victims }: InjectionContext): string => {
  const [victim] = victims;
  if (victim === undefined) throw new NotNowError('it has no target');
  return victim;
};

export const othersThan = (cluster: ChaosCluster, victims: readonly string[]): string[] =>
  cluster.names.filter((name) => !victims.includes(name));
