import type { PostStartHook } from './post-start-hook.ts';

const names = ['kube-system', 'kube-public', 'kube-node-lease', 'default'];

/** Creates the namespaces that every cluster has. */
export const namespacesHook: PostStartHook = {
  name: 'start-system-namespaces-controller',
  async run(store, signal) {
    for (const name of names) {
      signal.throwIfAborted();
      await store.ensure('', 'namespaces', { kind: 'Namespace', apiVersion: 'v1', metadata: { name } });
    }
  },
  isUndone: (store) => names.some((name) => store.getCached('', 'namespaces', '', name) === undefined),
};
