import type { SubresourceAction } from '../api/kinds/kind.ts';
import { newMethodNotAllowed, newMethodNotSupported, newNotFound, newPathNotFound } from '../api/meta/status.ts';
import type { ResourceEntry } from './registry/resource-entry.ts';
import { bind } from './endpoints/subresources/binding.ts';
import { create } from './endpoints/verbs/create.ts';
import { deleteCollection } from './endpoints/verbs/delete-collection.ts';
import { remove } from './endpoints/verbs/delete.ts';
import { evict } from './endpoints/subresources/eviction.ts';
import { get } from './endpoints/verbs/get.ts';
import { list } from './endpoints/verbs/list.ts';
import { patch } from './endpoints/verbs/patch.ts';
import { groupResourceOf } from './registry/resource-names.ts';
import { type VerbHandler } from './endpoints/resource-request.ts';
import { podAttach, podExec, podPortForward } from './proxying/pod-streams.ts';
import { podLog } from './proxying/pod-log.ts';
import { proxyNode, proxyPod, proxyService } from './proxying/proxy-request.ts';
import { scale } from './endpoints/subresources/scale.ts';
import { requestToken } from './endpoints/subresources/token-request.ts';
import { update } from './endpoints/verbs/update.ts';
import { watch } from './endpoints/verbs/watch.ts';

const objectVerbs: Readonly<Record<string, VerbHandler>> = {
  get,
  list,
  watch,
  create,
  update,
  patch,
  delete: remove,
  deletecollection: deleteCollection,
};

/** The handler for each action that a kind in api/kinds can name in its `subresourceActions`. */
const subresourceHandlers: Readonly<Record<SubresourceAction, VerbHandler>> = {
  attach: podAttach,
  bind,
  evict,
  exec: podExec,
  forwardPorts: podPortForward,
  proxyNode,
  proxyPod,
  proxyService,
  readLog: podLog,
  requestToken,
};

/** Returns the handler of a request. If there is none, throws 404 or 405 like kube-apiserver's router. */
export function handlerFor(entry: ResourceEntry, verb: string, subresource: string, name: string): VerbHandler {
  if (subresource === '') {
    const handler = objectVerbs[verb];
    if (handler === undefined || !entry.info.verbs.includes(verb)) throw newMethodNotAllowed();
    return handler;
  }
  const found = entry.info.subresources.find((each) => each.name === subresource);
  if (found === undefined)
    throw entry.custom === undefined ? newPathNotFound() : newNotFound(groupResourceOf(entry), name);
  const isOptions = verb === '' && subresource === 'proxy';
  const action = entry.subresourceActions?.[subresource];
  const ofObject = subresource === 'scale' ? scale : objectVerbs[verb];
  const handler = action === undefined ? ofObject : subresourceHandlers[action];
  if (handler === undefined || !(isOptions || found.verbs.includes(verb))) {
    throw newMethodNotSupported(groupResourceOf(entry), verb);
  }
  return handler;
}
