// This file must not import anything, because the build adds it to the package's type declarations.

/**
 * An object of the Kubernetes API.
 * For an exact type, pass a type argument: `cluster.get<V1Deployment>('deployment/web')`.
 */
export interface KubernetesObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly generation?: number;
    readonly creationTimestamp: string;
    readonly deletionTimestamp?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly finalizers?: readonly string[];
    readonly ownerReferences?: readonly { readonly kind: string; readonly name: string; readonly uid: string }[];
  };
  // `spec`, `status` and the rest depend on the kind. With `unknown`, each test would have to cast each field.
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly [field: string]: any;
}

/** `T` as the API sends it: times are strings, even where the types of a client library say `Date`. */
export type Stored<T> = T extends Date ? string : T extends object ? { [Field in keyof T]: Stored<T[Field]> } : T;

// oxlint-disable-next-line typescript/no-explicit-any
type UntypedTime = any;
type WithUntypedTimes<T> = T extends Date
  ? UntypedTime
  : T extends object
    ? { [Field in keyof T]: WithUntypedTimes<T[Field]> }
    : T;

/**
 * A `T` that was read from the API. You can assign it to `T` and to `Stored<T>`, because its time fields have the type
 * `any`. At run time they are strings.
 */
export type Fetched<T> = WithUntypedTimes<T> extends infer Both extends T & Stored<T> ? Both : T & Stored<T>;

export type Truthy<T> = Exclude<T, undefined | null | false | 0 | ''>;

/**
 * Names an object: `deployment/web`, `books.example.com/one`, or an object with `apiVersion`, `kind` and
 * `metadata.name`, such as one that you have applied.
 */
export type Target = string | object;

export interface TargetOptions {
  /** by default the namespace in the target's metadata, or else `default` */
  readonly namespace?: string;
}

export interface ListOptions {
  /** all namespaces by default */
  readonly namespace?: string;
  /** as for kubectl: `app=web,tier!=cache` */
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

export interface WaitOptions extends TargetOptions {
  /**
   * 30,000 by default. Your test runner's timeout should be longer. Otherwise the runner ends the test first, and you
   * miss the error that explains why the wait failed
   */
  readonly timeoutMs?: number;
}

/**
 * The condition to wait for:
 * - a condition in the object's status: `'Available'`, or `'Ready=False'`
 * - a part of the object: `{ status: { readyReplicas: 2 } }`.
 *   A list matches if it contains the given elements in any order. `[]` matches only an empty or absent list, and
 *   `null` an absent field
 * - a function. It is called after each change, and may throw (as `node:assert` does) instead of returning false
 */
export type Condition<T = KubernetesObject> = string | object | ((object: T) => unknown);

/**
 * An error from the API. `code` is its HTTP status, such as 404, and `reason` is the Kubernetes reason, such as
 * `NotFound`.
 */
export interface ApiFailure extends Error {
  readonly code: number;
  readonly reason: string;
}

/** Reads and changes objects, and waits for them. API errors have the type `ApiFailure`. */
export interface ObjectHelpers {
  get<T = KubernetesObject>(target: Target, options?: TargetOptions): Promise<Fetched<T>>;
  /** `list('pods')`, `list('books.example.com', { namespace: 'shop' })` */
  list<T = KubernetesObject>(resource: string, options?: ListOptions): Promise<Fetched<T>[]>;
  /**
   * Applies `change` as a merge patch: sets its fields on the object, and removes the fields that it sets to `null`. If
   * `change` is an array, it is applied as a JSON patch.
   */
  patch<T = KubernetesObject>(target: Target, change: object, options?: TargetOptions): Promise<Fetched<T>>;
  /**
   * Changes the given fields of the object's status, as its controller or a kubelet would. `apply` and `patch` cannot
   * do that.
   * @example await cluster.setStatus('deployment/web', { replicas: 2, readyReplicas: 2 })
   */
  setStatus<T = KubernetesObject>(target: Target, status: object, options?: TargetOptions): Promise<Fetched<T>>;
  /**
   * Resolves when the API has accepted the deletion. `waitUntilGone` waits for it to finish.
   * Deleting an object that does not exist is not an error.
   */
  delete(target: Target, options?: TargetOptions): Promise<void>;
  /**
   * Waits until the object exists and fulfills the condition, and resolves with the object. On a timeout, the error
   * shows the object, how it differs from the condition, its events, and the logs of its pods.
   */
  waitFor<T = KubernetesObject>(
    target: Target,
    condition: Condition<Fetched<T>>,
    options?: WaitOptions,
  ): Promise<Fetched<T>>;
  /** Waits until the object does not exist. */
  waitUntilGone(target: Target, options?: WaitOptions): Promise<void>;
  /**
   * Saves a recording of the cluster to one file: its objects with their history, events and all logs. `kuorum replay
   * FILE` opens it as a cluster in the recorded state. The file contains the cluster's Secrets.
   */
  record(file: string): Promise<void>;
  /** Calls the function until it returns a truthy value without an error, and resolves with that value. */
  waitUntil<T>(check: () => T | Promise<T>, options?: Pick<WaitOptions, 'timeoutMs'>): Promise<Truthy<T>>;
}
