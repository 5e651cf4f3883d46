import type { Feature, ServedMinor } from '../../api/schema/features.ts';

/** Returns the response body of an earlier case by title, for requests that need its uid or resource version. */
export type Seen = (title: string) => Record<string, unknown>;

export interface KindCase {
  /** describes the request; must be unique within its KindGroup */
  readonly title: string;
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** the path, in which `{ns}` stands for the namespace of the case's KindGroup */
  readonly path: string;
  readonly body?: unknown;
  /** makes the body if it depends on earlier answers */
  readonly bodyOf?: (seen: Seen) => unknown;
  /** default `application/json` */
  readonly contentType?: string;
  readonly accept?: string;
}

/** The settings with which both our API server and the real kube-apiserver start. */
export interface ServerSettings {
  /** API versions to enable that are off by default, such as `api/beta` */
  readonly served?: string;
  /** features to enable that are off by default */
  readonly features?: readonly Feature[];
  /** the minor version of Kubernetes to behave like */
  readonly minor?: ServedMinor;
}

/** Cases that run in order, in a namespace of their own that has the service account `default`. */
export interface KindGroup {
  readonly name: string;
  /** groups that refer to the same settings object share a server */
  readonly server?: ServerSettings;
  /** true if the group tests managedFields. Otherwise that field is not compared */
  readonly managedFields?: boolean;
  /** true to retry writes that get "404 page not found", because a new CRD may not be served yet */
  readonly waitsForDefinitions?: boolean;
  readonly cases: readonly KindCase[];
}

/** A server's answer, with placeholders for values that differ between servers. */
export interface KindAnswer {
  readonly title: string;
  readonly status: number;
  readonly warnings?: readonly string[];
  readonly body: unknown;
}

type Json = Record<string, unknown>;
/** Maps field paths to their new values. */
export type Changes = Readonly<Record<string, unknown>>;

/**
 * Returns a copy of `base` with new values at some paths, such as `{ 'spec.containers.0.name': '' }`. `undefined`
 * removes the field. Write `\.` for a dot within a field name. Missing parents are created.
 */
export function changed<T extends object>(base: T, changes: Changes): T {
  const copy = structuredClone(base);
  for (const [path, value] of Object.entries(changes)) {
    const names = path.split(/(?<!\\)\./).map((name) => name.replaceAll('\\.', '.'));
    const last = names.pop() ?? '';
    let at = copy as Json;
    for (const [i, name] of names.entries()) {
      at[name] ??= /^\d+$/.test(names[i + 1] ?? last) ? [] : {};
      at = at[name] as Json;
    }
    if (value === undefined) delete at[last];
    else at[last] = structuredClone(value);
  }
  return copy;
}

const slug = (title: string): string =>
  title
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replaceAll(/^-|-$/g, '')
    .slice(0, 40);

const nameOf = (body: object): string | undefined => (body as { metadata?: { name?: string } }).metadata?.name;

/** Builds cases for one resource, given by a path such as `/apis/batch/v1/namespaces/{ns}/jobs`. */
export class ResourceCases {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  /** Creates an object. If the body has no name, it gets one from the title. */
  create(title: string, body: object, query = ''): KindCase {
    const named = nameOf(body) === undefined ? changed(body, { 'metadata.name': slug(title) }) : body;
    return { title, method: 'POST', path: this.#path + query, body: named };
  }

  /** Returns one `create` case for each row. The row's key is the title, and its changes are applied to `base`. */
  creates(base: object, rows: Readonly<Record<string, Changes>>): KindCase[] {
    return Object.entries(rows).map(([title, changes]) => this.create(title, changed(base, changes)));
  }

  get(title: string, name: string, accept?: string): KindCase {
    return { title, method: 'GET', path: `${this.#path}/${name}`, ...(accept && { accept }) };
  }

  /** Requests the Table format, as `kubectl get` does. */
  table(title: string, name = ''): KindCase {
    const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io';
    return { title, method: 'GET', path: this.#path + (name && `/${name}`), accept };
  }

  /**
   * Takes the object that an earlier case returned, applies `changes`, and PUTs it. `of` is the title of that case. The
   * body omits the resource version, so kinds that require one answer 422.
   */
  put(title: string, of: string, changes: Changes, subresource = ''): KindCase {
    return {
      title,
      method: 'PUT',
      path: `${this.#path}/${slug(of)}${subresource && `/${subresource}`}`,
      bodyOf: (seen) => changed(seen(of), { 'metadata.resourceVersion': undefined, ...changes }),
    };
  }

  /** Returns one `put` for each row, with the row's title and changes. */
  puts(of: string, rows: Readonly<Record<string, Changes>>, subresource = ''): KindCase[] {
    return Object.entries(rows).map(([title, changes]) => this.put(title, of, changes, subresource));
  }

  /** A merge patch. */
  patch(title: string, name: string, body: object, subresource = ''): KindCase {
    const path = `${this.#path}/${name}${subresource && `/${subresource}`}`;
    return { title, method: 'PATCH', path, body, contentType: 'application/merge-patch+json' };
  }

  delete(title: string, name: string, body?: object): KindCase {
    return { title, method: 'DELETE', path: `${this.#path}/${name}`, ...(body && { body }) };
  }
}
