import type { KubeObject } from '../../client/types.ts';
import type { ListOptions, Target } from './types.ts';

/** The state of an object, as a waiting test sees it. */
export interface ObservedState {
  /** undefined if the object does not exist */
  readonly object?: KubeObject | undefined;
  /** changes whenever the object changes; `absent` if it does not exist, `unknown` if the API cannot answer */
  readonly version: string;
  /** if `object` is undefined, the reason */
  readonly absence?: string;
}

/** The calls that a test's process sends to the cluster's process. */
export interface ObjectCalls {
  get(target: Target, namespace?: string): Promise<KubeObject>;
  list(resource: string, options: ListOptions): Promise<KubeObject[]>;
  patch(target: Target, change: object, namespace?: string): Promise<KubeObject>;
  setStatus(target: Target, status: object, namespace?: string): Promise<KubeObject>;
  delete(target: Target, namespace?: string): Promise<void>;
  /** Resolves when the object's version differs from `known`, or after `withinMs`. */
  observe(target: Target, namespace: string | undefined, known: string, withinMs: number): Promise<ObservedState>;
  /** Describes the object, its events and the logs of its pods. */
  explain(target: Target, namespace?: string): Promise<string>;
  /** Describes the cluster's problems and its most recent Warning events. */
  warnings(): Promise<string>;
  record(file: string): Promise<void>;
}

/** One of the calls above with its arguments. */
export interface ObjectRequest {
  readonly call: keyof ObjectCalls;
  readonly args: readonly unknown[];
}
