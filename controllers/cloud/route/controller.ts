import { BlockList, isIPv6 } from 'node:net';
import { tryEach } from '../../../base/try-each.ts';
import { rfc3339 } from '../../../base/clock.ts';
import { ifFound, messageOf } from '../../../client/api-errors.ts';
import { nodes } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../../manager/controller-context.ts';
import { keyReconciler } from '../../manager/key-reconciler.ts';
import { changed, watch } from '../../manager/watch.ts';
import type { CloudSettings } from '../cloud-settings.ts';
import type { Route, Routes } from '../provider.ts';
import { networkCondition, planRoutes } from './plan.ts';

function isIn(cidrs: readonly string[]): (cidr: string) => boolean {
  const list = new BlockList();
  const parts = (cidr: string): [string, number, 'ipv4' | 'ipv6'] => {
    const [net = '', bits] = cidr.split('/');
    return [net, Number(bits), isIPv6(net) ? 'ipv6' : 'ipv4'];
  };
  for (const cidr of cidrs) list.addSubnet(...parts(cidr));
  return (cidr) => {
    const [net, , family] = parts(cidr);
    return list.check(net, family);
  };
}

/** the work queue's only key, because each reconcile handles all routes */
const all = 'routes';

/** Keeps one route for each pod CIDR of each node. */
export function nodeRouteController(
  context: ControllerContext,
  routes: Routes,
  { clusterCidrs, routePeriodMs }: CloudSettings,
): Controller {
  const { lister } = context.informers.informer(nodes);
  const client = context.client.resource(nodes);
  const isOurs = isIn(clusterCidrs);

  const change = async (routesToChange: readonly Route[], act: (route: Route) => Promise<void>): Promise<Route[]> => {
    const failed: Route[] = [];
    for (const route of routesToChange) {
      try {
        await act(route);
      } catch (error) {
        context.log.warn({ ...route, error: messageOf(error) }, 'the provider could not change a route');
        failed.push(route);
      }
    }
    return failed;
  };

  return keyReconciler(context, {
    name: 'node_routes',
    listKeys: () => all,
    watches: [watch(nodes, { when: changed(({ spec }) => spec?.podCIDRs), wakes: () => all })],
    async reconcile() {
      const known = lister.list();
      const plan = planRoutes(known, await routes.list(), isOurs);
      const left = await change(plan.delete, (route) => routes.delete(route));
      const missing = await change(plan.create, (route) => routes.create(route));
      const now = rfc3339(context.clock.nowMs());
      await tryEach(known, async (node) => {
        const name = node.metadata?.name ?? '';
        const condition = networkCondition(node, !missing.some((route) => route.node === name), now);
        if (condition)
          await ifFound(client.patch(name, 'strategic', { status: { conditions: [condition] } }, '', 'status'));
      });
      if (left.length + missing.length > 0)
        throw new Error(`${left.length + missing.length} routes could not be changed`);
      return routePeriodMs === undefined ? undefined : { requeueAfterMs: routePeriodMs };
    },
  });
}
