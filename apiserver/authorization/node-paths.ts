import type { KubeObject } from '../../api/meta/kube-object.ts';
import { CacheFollower, type DerivedIndex, type FollowedCache } from '../storage/cache-follower.ts';
import { NodeGraph, type DirectKind, type GraphKind } from './node-graph.ts';

/** Reports whether a node may access an object, such as a Secret that one of its pods uses. */
export interface NodePaths {
  has(node: string, kind: GraphKind, namespace: string, name: string): Promise<boolean>;
}

export interface GraphSource {
  readonly cache: FollowedCache;
  /** resolves with true once the cache has all changes that were stored before the call */
  catchUp(): Promise<boolean>;
}

type Watched = 'pods' | 'persistentvolumes' | 'volumeattachments' | 'resourceslices' | 'podcertificaterequests';

const nameOf = ({ metadata }: KubeObject): string => metadata?.name ?? '';
const namespaceOf = ({ metadata }: KubeObject): string => metadata?.namespace ?? '';
const nodeOf = (object: KubeObject): string | undefined => (object['spec'] as { nodeName?: string }).nodeName;

const direct = (graph: NodeGraph, kind: DirectKind): DerivedIndex => ({
  set: (object) => graph.setDirect(kind, namespaceOf(object), nameOf(object), nodeOf(object)),
  remove: (object) => graph.removeDirect(kind, namespaceOf(object), nameOf(object)),
  clear: () => graph.clearDirect(kind),
});

const handlersFor = (graph: NodeGraph): Readonly<Record<Watched, DerivedIndex>> => ({
  pods: {
    set: (pod) => graph.setPod(pod),
    remove: (pod) => graph.removePod(namespaceOf(pod), nameOf(pod)),
    clear: () => graph.clearPods(),
  },
  persistentvolumes: {
    set: (volume) => graph.setVolume(volume),
    remove: (volume) => graph.removeVolume(nameOf(volume)),
    clear: () => graph.clearVolumes(),
  },
  volumeattachments: direct(graph, 'attachment'),
  resourceslices: direct(graph, 'slice'),
  podcertificaterequests: direct(graph, 'certificate'),
});

/** Keeps the graph in sync with the watch cache of one resource, such as pods. */
interface Feed {
  readonly source: GraphSource;
  readonly follower: CacheFollower;
}

/** The node authorizer's graph, built from the objects in this server's watch caches. */
export class CachedNodePaths implements NodePaths {
  readonly #graph = new NodeGraph();
  readonly #sourceOf: (resource: Watched) => GraphSource | undefined;
  #feeds: Feed[] | undefined;

  constructor(sourceOf: (resource: Watched) => GraphSource | undefined) {
    this.#sourceOf = sourceOf;
  }

  async has(node: string, kind: GraphKind, namespace: string, name: string): Promise<boolean> {
    const feeds = (this.#feeds ??= this.#makeFeeds());
    for (const { follower } of feeds) follower.follow();
    if (this.#graph.has(node, kind, namespace, name)) return true;
    // Catch up before denying: the kubelet may know of a pod from another API server before our cache has it.
    await Promise.all(feeds.map(({ source }) => source.catchUp()));
    for (const { follower } of feeds) follower.follow();
    return this.#graph.has(node, kind, namespace, name);
  }

  #makeFeeds(): Feed[] {
    const handlers = handlersFor(this.#graph);
    return (Object.keys(handlers) as Watched[]).flatMap((resource) => {
      const source = this.#sourceOf(resource);
      return source === undefined ? [] : [{ source, follower: new CacheFollower(source.cache, handlers[resource]) }];
    });
  }
}
