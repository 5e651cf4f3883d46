import { Scalar, isAlias, isMap, isScalar, isSeq, parseDocument } from 'yaml';
import type { Document, YAMLMap, YAMLSeq } from 'yaml';
import { writeYaml } from '../../../api/codec/yaml.ts';
import { messageOf } from '../../../base/message-of.ts';

/** A cluster in a kubeconfig. It has one item in each of `clusters`, `users` and `contexts`. */
export interface KubeconfigEntry {
  /** the name of the context and the cluster; the user is `<name>-admin` */
  readonly name: string;
  readonly server: string;
  /** the CA certificate's PEM in base64 */
  readonly authority: string;
  readonly certificate: string;
  readonly key: string;
}

/** Thrown if the text is invalid YAML, or is not a kubeconfig. */
export class KubeconfigMergeError extends Error {
  override name = 'KubeconfigMergeError';
}

type List = 'clusters' | 'users' | 'contexts';
export const userOf = (name: string): string => `${name}-admin`;

const ownKeys = ['apiVersion', 'kind', 'clusters', 'users', 'contexts', 'current-context', 'preferences', 'extensions'];

/** Returns a YAML key showing that the file is not a kubeconfig. Such a file must not get the admin's credentials. */
function foreignKeyOf(top: YAMLMap): string | undefined {
  if (!isEmpty(top.get('apiVersion', true)) && top.get('apiVersion') !== 'v1') return 'apiVersion';
  if (['kind', 'clusters', 'contexts'].some((key) => top.has(key))) return undefined;
  return top.items.map(({ key }) => String(key)).find((key) => !ownKeys.includes(key));
}

/** Parses the text. All scalars stay strings, so that the user's other entries do not change. */
function read(source: string): Document {
  const document: Document = parseDocument(source, { schema: 'failsafe', uniqueKeys: false, prettyErrors: false });
  const [error] = document.errors;
  if (error !== undefined) {
    throw new KubeconfigMergeError(`${error.message} at line ${source.slice(0, error.pos[0]).split('\n').length}`);
  }
  if (document.contents === null || isEmpty(document.contents)) {
    document.contents = document.createNode({});
    document.set('apiVersion', 'v1');
    document.set('kind', 'Config');
  }
  if (!isMap(document.contents)) throw new KubeconfigMergeError('this is not a kubeconfig: expected a YAML map');
  const kind = document.get('kind');
  if (!isEmpty(document.get('kind', true)) && kind !== 'Config') {
    throw new KubeconfigMergeError(`this is not a kubeconfig: its kind is ${String(kind)}`);
  }
  const other = foreignKeyOf(document.contents);
  if (other !== undefined) throw new KubeconfigMergeError(`this is not a kubeconfig, because of its key ${other}`);
  return document;
}

/** kubectl writes `clusters: null` for an empty list. */
const isEmpty = (node: unknown): boolean =>
  node === undefined ||
  node === null ||
  (isScalar(node) && [undefined, null, '', 'null', '~'].includes(node.value as string));

function listOf(document: Document, list: List): YAMLSeq {
  const found = document.get(list, true);
  if (isSeq(found)) return found;
  if (isAlias(found))
    throw new KubeconfigMergeError(`${list} is a YAML alias. Replace *${found.source} with its value`);
  if (!isEmpty(found)) throw new KubeconfigMergeError(`this is not a kubeconfig: ${list} must be a list`);
  const empty = document.createNode([]) as YAMLSeq;
  document.set(list, empty);
  return empty;
}

const entryNamed = (list: YAMLSeq, name: string): YAMLMap | undefined =>
  list.items.find((item): item is YAMLMap => isMap(item) && item.get('name') === name);

const textAt = (entry: YAMLMap | undefined, ...path: string[]): string | undefined => {
  const value = entry?.getIn(path);
  return typeof value === 'string' ? value : undefined;
};

/** Returns a YAML scalar. Quotes values such as `no` or `0o7`, and punctuation that ends a value inside brackets. */
function scalar(text: string): Scalar {
  const node = new Scalar(text);
  if (/[^\w+/=.:@-]/.test(text) || writeYaml(text) !== `${text}\n`) node.type = 'QUOTE_DOUBLE';
  return node;
}

const nodesOf = (values: Readonly<Record<string, string>>): Record<string, Scalar> =>
  Object.fromEntries(Object.entries(values).map(([key, text]) => [key, scalar(text)]));

/** Sets only our fields in the entry. A user's additions, such as a namespace or a proxy, stay. */
function put(document: Document, list: List, name: string, field: string, values: Record<string, string>): void {
  const entries = listOf(document, list);
  const entry = entryNamed(entries, name);
  if (entry === undefined) {
    entries.items.push(document.createNode({ name: scalar(name), [field]: nodesOf(values) }));
    entries.flow &&= entries.items.length > 1;
    return;
  }
  const inner = entry.get(field, true);
  if (!isMap(inner)) entry.set(field, document.createNode(nodesOf(values)));
  else for (const [key, text] of Object.entries(values)) inner.set(key, scalar(text));
}

/** Matches a top-level key whose list is indented. Empty lines and comments may come before the first item. */
const indentedList = /^\w+:.*\r?\n(?: *(?:#.*)?\r?\n)* +- /m;

/** Writes the document in the source's style. kubectl does not indent lists, but some files do, and others are JSON. */
function write(document: Document, source: string): string {
  const style = { lineWidth: 0, indentSeq: indentedList.test(source), flowCollectionPadding: false };
  const isJson = source.trimStart().startsWith('{');
  try {
    return document.toString(isJson ? { ...style, defaultStringType: 'QUOTE_DOUBLE' } : style);
  } catch (error) {
    // an alias has no anchor, or refers to a value that we have replaced
    throw new KubeconfigMergeError(messageOf(error), { cause: error });
  }
}

/**
 * If a merge would overwrite an entry of another cluster, returns a description of that entry. Undefined if the names
 * are free or belong to this cluster.
 */
export function takenBy(
  source: string,
  { name, server }: Pick<KubeconfigEntry, 'name' | 'server'>,
): string | undefined {
  const document = read(source);
  const cluster = entryNamed(listOf(document, 'clusters'), name);
  const address = textAt(cluster, 'cluster', 'server');
  if (cluster !== undefined && address !== server) return `the cluster at ${address ?? 'no address'}`;
  for (const context of listOf(document, 'contexts').items) {
    if (!isMap(context)) continue;
    const called = String(context.get('name'));
    const itsCluster = textAt(context, 'context', 'cluster');
    if (called === name && itsCluster !== name) return `a context of the cluster ${itsCluster ?? '""'}`;
    const sharesUser = textAt(context, 'context', 'user') === userOf(name) && itsCluster !== name;
    if (sharesUser) return `the user ${userOf(name)} of the context ${called}`;
  }
  return undefined;
}

/**
 * Adds or updates the entry in `source`, and makes it the current context. Everything else stays, including comments.
 */
export function mergeEntry(source: string, entry: KubeconfigEntry): string {
  const document = read(source);
  putEntry(document, entry);
  document.set('current-context', scalar(entry.name));
  return write(document, source);
}

/**
 * Replaces the entry's cluster and user in a kubeconfig that also has the credentials of other clusters. Those stay, as
 * does the current context. Returns undefined if there are no others.
 */
export function repairAmongOthers(source: string, entry: KubeconfigEntry): string | undefined {
  const document = read(source);
  removeNamed(document, 'clusters', entry.name);
  removeNamed(document, 'users', userOf(entry.name));
  const has = (list: List, field: string): boolean =>
    listOf(document, list).items.some((item) => isMap(item) && isMap(item.get(field)));
  if (!has('clusters', 'cluster') && !has('users', 'user')) return undefined;
  putEntry(document, entry);
  return write(document, source);
}

/**
 * True if `source` has no current context, or if that is `name` and was deleted. A context of any other name may be
 * defined in another file of $KUBECONFIG.
 */
export function lacksContext(source: string, name: string): boolean {
  const document = read(source);
  if (isEmpty(document.get('current-context', true))) return true;
  return document.get('current-context') === name && entryNamed(listOf(document, 'contexts'), name) === undefined;
}

/** Makes the entry's context the current one. Adds it if it is missing, but keeps the user's edits if it exists. */
export function useContext(source: string, entry: KubeconfigEntry): string {
  const document = read(source);
  if (entryNamed(listOf(document, 'contexts'), entry.name) === undefined) return mergeEntry(source, entry);
  document.set('current-context', scalar(entry.name));
  return write(document, source);
}

function putEntry(document: Document, entry: KubeconfigEntry): void {
  const { name, server, authority } = entry;
  put(document, 'clusters', name, 'cluster', { server, 'certificate-authority-data': authority });
  putUser(document, entry);
  put(document, 'contexts', name, 'context', { cluster: name, user: userOf(name) });
}

function removeNamed(document: Document, list: List, name: string): void {
  const entries = listOf(document, list);
  const found = entryNamed(entries, name);
  if (found !== undefined) entries.items.splice(entries.items.indexOf(found), 1);
}

function putUser(document: Document, { name, certificate, key }: KubeconfigEntry): void {
  const values = { 'client-certificate-data': certificate, 'client-key-data': key };
  put(document, 'users', userOf(name), 'user', values);
}

/** Updates the client certificate in `source`, if the entry still exists and has the same CA. */
export function renewEntry(source: string, entry: KubeconfigEntry): string {
  const document = read(source);
  const cluster = entryNamed(listOf(document, 'clusters'), entry.name);
  const user = entryNamed(listOf(document, 'users'), userOf(entry.name));
  if (textAt(cluster, 'cluster', 'certificate-authority-data') !== entry.authority || user === undefined) return source;
  if (textAt(user, 'user', 'client-certificate-data') === entry.certificate) return source;
  putUser(document, entry);
  return write(document, source);
}

/** Removes the entry from `source` if it still has the same CA, and so is the same cluster. */
export function removeEntry(source: string, { name, authority }: Pick<KubeconfigEntry, 'name' | 'authority'>): string {
  const document = read(source);
  const cluster = entryNamed(listOf(document, 'clusters'), name);
  if (textAt(cluster, 'cluster', 'certificate-authority-data') !== authority) return source;
  removeNamed(document, 'clusters', name);
  removeNamed(document, 'users', userOf(name));
  removeNamed(document, 'contexts', name);
  if (document.get('current-context') === name) document.set('current-context', scalar(''));
  return write(document, source);
}
