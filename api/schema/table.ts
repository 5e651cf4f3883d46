/** The format of the type table, which describes all served Kubernetes types. */
export interface FieldFact {
  /** `string`, `int32`, `[]string`, `map:string`, `[]byte`, a full type name, `[]io.k8s…`, `map:io.k8s…` */
  type: string;
  /** protobuf field number */
  proto?: number;
  protoName?: string;
  pointer?: boolean;
  omitempty?: boolean;
  /** Go's `omitzero`: JSON omits the field if it has its zero value, even a struct or a time */
  omitzero?: boolean;
  optional?: boolean;
  /** true if the field is marked as required, even if Go's encoder may omit it */
  required?: boolean;
  /** JSON text of the default declared on the type */
  default?: string;
  /** the Kubernetes feature gate that the field needs */
  featureGate?: string;
  patchStrategy?: string;
  patchMergeKey?: string;
  listType?: 'atomic' | 'set' | 'map';
  listMapKeys?: string[];
  mapType?: 'atomic' | 'granular';
  structType?: 'atomic' | 'granular';
}

export interface TypeFact {
  kind: 'object' | 'alias';
  /** the type that an alias stands for */
  of?: string;
  /** known values of a string alias */
  values?: string[];
  enum?: boolean;
  fields?: Record<string, FieldFact>;
  /** embedded structs; `proto` is null if protobuf also inlines the fields */
  inline?: { proto: number | null; type: string }[];
  markers?: string[];
}

/** Types by their full names (`io.k8s.api.core.v1.Pod`). */
export type TypeTable = Record<string, TypeFact>;

/** A resource as listed by the discovery API of a real kube-apiserver. */
export interface ResourceFacts {
  group: string;
  version: string;
  resource: string;
  kind: string;
  scope: 'Namespaced' | 'Cluster';
  verbs: string[];
  shortNames?: string[];
  categories?: string[];
  singularResource?: string;
  subresources?: { name: string; kind: string; group: string; version: string; verbs: string[] }[];
  /** the table columns, each as [name, type, format, priority] */
  columns?: [string, string, string, number][];
}
