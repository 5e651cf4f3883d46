import type { Service } from '../../api/types/core-v1.ts';
import type { Log } from '../../base/log.ts';
import { createEventRecorder } from '../../client/events.ts';
import { services } from '../../client/resources.ts';
import type { Informer, KubeClient } from '../../client/types.ts';
import type { Controller, ControllerContext } from '../manager/controller-context.ts';
import type { ControllerFactories } from '../manager/controller-manager.ts';
import { idleController } from '../manager/idle-controller.ts';
import { nodeIpamController, rangeController } from '../manager/node-ipam/controller.ts';
import { defaultCloudSettings, type CloudSettings } from './cloud-settings.ts';
import { cloudNodeLifecycleController } from './node-lifecycle/controller.ts';
import { cloudNodeController } from './node/controller.ts';
import type { CloudProvider, ProviderFactory } from './provider.ts';
import { nodeRouteController } from './route/controller.ts';
import { serviceController } from './service/controller.ts';

type CloudControllerFactory = (
  context: ControllerContext,
  provider: CloudProvider,
  settings: CloudSettings,
) => Controller | undefined;

/**
 * The names match cloud-controller-manager's `--controllers`. A factory returns undefined if the provider lacks the
 * interface that its controller needs.
 */
const makers: Readonly<Record<string, CloudControllerFactory>> = {
  'cloud-node-controller': (context, { instances }, settings) =>
    instances && cloudNodeController(context, instances, settings),
  'cloud-node-lifecycle-controller': (context, { instances }, settings) =>
    instances && cloudNodeLifecycleController(context, instances, settings),
  'service-lb-controller': (context, { loadBalancers }) => loadBalancers && serviceController(context, loadBalancers),
  'node-ipam-controller': (context, { instances }, { takesNodeRanges }) =>
    takesNodeRanges
      ? instances && rangeController(context, async (node) => (await instances.metadata(node))?.podCidrs)
      : nodeIpamController(context),
  'node-route-controller': (context, { routes }, settings) => routes && nodeRouteController(context, routes, settings),
};

export interface CloudOptions {
  readonly provider: ProviderFactory;
  readonly client: KubeClient;
  readonly clusterName: string;
  readonly settings?: Partial<CloudSettings>;
  readonly log: Log;
}

export interface Cloud {
  /** the factories of the cloud controllers, to pass to `runControllers` */
  readonly factories: ControllerFactories;
  /** Call it after the controllers have stopped. */
  stop(): Promise<void>;
}

/** Creates the cloud provider, and the factories of the controllers that use it. */
export async function startCloud({ provider: make, client, clusterName, settings, log }: CloudOptions): Promise<Cloud> {
  const events = createEventRecorder({ client, component: 'service-controller', log });
  let known: Informer<Service> | undefined;
  const provider = await make({
    clusterName,
    log,
    services: () => known?.lister.list() ?? [],
    warn: (service, reason, message) => events.event(services, service, 'Warning', reason, message),
  });
  const factories = Object.entries(makers).map(([name, maker]) => [
    name,
    (context: ControllerContext): Controller => {
      // use the current Service informer: informers are recreated each time this process becomes the leader
      known = context.informers.informer(services);
      return maker(context, provider, { ...defaultCloudSettings, ...settings }) ?? idleController;
    },
  ]);
  return {
    factories: Object.fromEntries(factories) as ControllerFactories,
    stop: async () => {
      await provider.stop?.();
      await events.stop();
    },
  };
}
