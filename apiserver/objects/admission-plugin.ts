/** The interface between the code that writes objects and the admission plugins in admission/. */
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { User } from '../../api/meta/user.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import type { Reinvocation } from './reinvocation.ts';

/** A write or a connection that needs admission. */
export interface AdmissionRequest {
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT';
  readonly entry: ResourceEntry;
  readonly subresource: string;
  readonly namespace: string;
  readonly name: string;
  /**
   * undefined on DELETE. For some subresources, this is the posted Eviction, Binding or TokenRequest. On CONNECT, it
   * holds the connection's options
   */
  readonly object: KubeObject | undefined;
  readonly old: KubeObject | undefined;
  readonly user: User | undefined;
  /** the verb for which the client is authorized, such as `patch` */
  readonly verb?: string;
  readonly dryRun: boolean;
  /** the client's CreateOptions, UpdateOptions or DeleteOptions */
  readonly options?: KubeObject;
  /** sends the client a warning, without refusing the request */
  readonly warn?: (text: string) => void;
  /** adds an annotation to the request's audit event */
  readonly annotate?: (key: string, value: string) => void;
  /** true once the client has been told that its request timed out */
  readonly hasTimedOut?: () => boolean;
  /** in the mutating phase: records which plugins must run again */
  readonly reinvocation?: Reinvocation;
}

/** `mutate` and `validate` refuse a request by throwing a StatusError. `mutate` may also change the object. */
export interface AdmissionPlugin {
  readonly name: string;
  /** limits the plugin to these resources, such as `pods` or `ingresses.networking.k8s.io`. By default it checks all */
  readonly resources?: readonly string[];
  /** set if the plugin also checks CONNECT requests: exec, attach, port-forward and proxy */
  readonly seesConnections?: true;
  mutate?(request: AdmissionRequest): void | Promise<void>;
  validate?(request: AdmissionRequest): void | Promise<void>;
}
