import type { Test } from 'tap';
import type { Node, Pod } from '../../api/types/core-v1.ts';
import type { ApiServerOptions } from '../../apiserver/server.ts';
import { InformerFactory } from '../../client/informer.ts';
import { pods } from '../../client/resources.ts';
import type { KubeClient, KubeObject, ResourceRef } from '../../client/types.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { StoredObjects } from '../../controllers/scheduler/testing/stored-objects.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

/** Admission plugins to disable, because they need controllers or change the objects. */
const withoutPlugins = ['ServiceAccount', 'StorageObjectInUseProtection', 'RuntimeClass', 'DefaultStorageClass'];

interface Made {
  readonly ref: ResourceRef;
  readonly object: KubeObject;
}

/** An API server without controllers or kubelets. Each test cluster is a set of objects that replaces the last. */
export class ScratchApi {
  readonly folder: string;
  readonly kubeconfig: string;
  stored = new StoredObjects();
  readonly client: KubeClient;
  /** a scheduler's messages about pods that fit nowhere, by uid */
  readonly #refused = new Map<string, string>();
  /** objects of the current cluster */
  #made: Made[] = [];
  /** objects that all clusters share */
  #shared: Made[] = [];

  private constructor(folder: string, kubeconfig: string, client: KubeClient) {
    this.folder = folder;
    this.kubeconfig = kubeconfig;
    this.client = client;
  }

  static async start(test: Test, options: Partial<ApiServerOptions> = {}): Promise<ScratchApi> {
    const folder = temporaryFolder(test);
    const server = await startTestServer({ admission: { disable: withoutPlugins }, ...options });
    test.teardown(server.stop);
    const client = await server.kubeClient();
    const api = new ScratchApi(folder, await server.kubeconfig(), client);
    const factory = new InformerFactory(client);
    const note = (pod: Pod): void => {
      const condition = pod.status?.conditions?.find(({ type }) => type === 'PodScheduled');
      if (condition?.status === 'False') api.#refused.set(pod.metadata?.uid ?? '', condition.message ?? '');
    };
    factory.informer<Pod>(pods).addHandlers({ added: note, updated: (_, pod) => note(pod) });
    factory.start();
    test.teardown(() => factory.stop());
    await factory.synced();
    return api;
  }

  /** Returns a scheduler's message about why the pod is unschedulable, or undefined if there is none yet. */
  refusalOf(uid: string): string | undefined {
    return this.#refused.get(uid);
  }

  async create(ref: ResourceRef, object: KubeObject): Promise<void> {
    const resource = this.client.resource(ref);
    let stored = await resource.create(object, object.metadata?.namespace);
    const { status, spec } = object as Node;
    if (ref.resource === 'nodes') {
      // reset the taints, because a new node is tainted until a controller finds it ready
      const change = { spec: { taints: spec?.taints ?? null } };
      stored = await resource.patch(object.metadata?.name ?? '', 'merge', change);
    } else if (status !== undefined) {
      stored = await resource.updateStatus({
        ...stored,
        status: { ...(stored as { status?: object }).status, ...status },
      } as KubeObject);
    }
    this.#made.push({ ref, object: stored });
    this.stored.add(ref, stored);
  }

  createWaiting(pod: Pod): Promise<Pod> {
    return this.client.resource(pods).create(pod, pod.metadata?.namespace);
  }

  /** Starts a graceful deletion of the pod. No kubelet finishes it. */
  async leave({ metadata: { name = '', namespace } = {} }: Pod): Promise<void> {
    await this.client.resource(pods).delete(name, namespace);
    this.stored.add(pods, await this.client.resource(pods).get(name, namespace));
  }

  async delete(ref: ResourceRef, { metadata: { name = '', namespace } = {} }: KubeObject): Promise<void> {
    await this.client.resource(ref).delete(name, namespace, { gracePeriodSeconds: 0 });
  }

  /** Marks the current objects as shared, so that `clear` keeps them. */
  keep(): void {
    this.#shared = this.#made;
    this.#made = [];
  }

  async clear(): Promise<void> {
    await Promise.all(this.#made.map(({ ref, object }) => this.delete(ref, object)));
    this.#made = [];
    this.stored = new StoredObjects();
    for (const { ref, object } of this.#shared) this.stored.add(ref, object);
  }
}
