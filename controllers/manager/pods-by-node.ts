import type { Pod } from '../../api/types/core-v1.ts';
import type { InformerFactory } from '../../client/informer.ts';
import { pods } from '../../client/resources.ts';

const index = 'nodeName';

/** Returns a function that takes a node's name and returns the pods on that node. */
export function podsByNode(informers: InformerFactory): (node: string) => Pod[] {
  const informer = informers.informer(pods);
  informer.addIndex(index, ({ spec }) => (spec?.nodeName ? [spec.nodeName] : []));
  return (node) => informer.lister.byIndex(index, node);
}
