import type { ResourceSlice } from '../../api/types/resource-v1.ts';
import type { VolumeAttachment } from '../../api/types/storage-v1.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { CacheFollower, type FollowedCache } from '../storage/cache-follower.ts';
import { NodeGraph, type GraphKind } from './node-graph.ts';

/** Reports whether a node may access an object, such as a Secret that one of its pods uses. */
export interface NodePaths {
  has(node: string, kind: GraphKind, namespace: string, name: string): Promise<boolean>;
}

export interface GraphSource {
  readonly cache: FollowedCache;
  /** resolves with true once the cache has all changes that were stored before the call */
  catchUp(): Promise<boolean>;
}

type Watched = 'pods' | 'persistentvolumes' | 'volumeattachments' | 'resourceslices';

interface Handling {
  set(graph: NodeGraph, object: KubeObject): void;
  remove(graph: NodeGraph, object: KubeObject): void;
  clear(graph: NodeGraph): void;
}

const nameOf = ({ metadata }: KubeObject): string => metadata?.name ?? '';

const handlings: Readonly<Record<Watched, Handling>> = {
  pods: {
    set: (graph, pod) => graph.setPod(pod),
    remove: (graph, pod) => graph.removePod(pod.metadata?.namespace ?? '', nameOf(pod)),
    clear: (graph) => graph.clearPods(),
  },
  persistentvolumes: {
    set: (graph, volume) => graph.setVolume(volume),
    remove: (graph, volume) => graph.removeVolume(nameOf(volume)),
    clear: (graph) => graph.clearVolumes(),
  },
  volumeattachments: {
    set: (graph, attachment) => graph.setAttachment(attachment as unknown as VolumeAttachment),
    remove: (graph, attachment) => graph.removeDirect('attachment', nameOf(attachment)),
    clear: (graph) => graph.clearDirect('attachment'),
  },
  resourceslices: {
    set: (graph, slice) => graph.setSlice(slice as unknown as ResourceSlice),
    remove: (graph, slice) => graph.removeDirect('slice', nameOf(slice)),
    clear: (graph) => graph.clearDirect('slice'),
  },
};

/** Keeps the graph in sync with the watch cache of one resource, such as pods. */
class Feed {
  readonly #source: GraphSource;
  readonly #follower: CacheFollower;

  constructor(source: GraphSource, handling: Handling, graph: NodeGraph) {
    this.#source = source;
    this.#follower = new CacheFollower(source.cache, {
      set: (object) => handling.set(graph, object),
      remove: (object) => handling.remove(graph, object),
      clear: () => handling.clear(graph),
    });
  }

  follow(): void {
    this.#follower.follow();
  }

  async catchUp(): Promise<void> {
    await this.#source.catchUp();
    this.follow();
  }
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
    for (const feed of feeds) feed.follow();
    if (this.#graph.has(node, kind, namespace, name)) return true;
    // Catch up before denying: the kubelet may know of a pod from another API server before our cache has it.
    await Promise.all(feeds.map((feed) => feed.catchUp()));
    return this.#graph.has(node, kind, namespace, name);
  }

  #makeFeeds(): Feed[] {
    return (Object.keys(handlings) as Watched[]).flatMap((resource) => {
      const source = this.#sourceOf(resource);
      return source === undefined ? [] : [new Feed(source, handlings[resource], this.#graph)];
    });
  }
}
