import { isReady } from '../../../api/meta/conditions.ts';
import type { Node, Pod, Service } from '../../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../../api/types/discovery-v1.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { nodes, pods, services } from '../../../client/resources.ts';
import { controllerOf, keyOf, type Lister } from '../../../client/types.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { ManagedSlices } from '../managed-slices.ts';
import { podsByNode } from '../pods-by-node.ts';
import { reconciler } from '../reconciler.ts';
import { podsOf, podsOfServices, servicesSelecting } from '../service-index.ts';
import { hasManagedEndpoints } from '../service-ports.ts';
import { TriggerTimes, withTriggerTime } from '../trigger-times.ts';
import { changed, watch } from '../watch.ts';
import { managedBy, planSlices } from './plan.ts';
import { isSpread, zoneLabel, zoneSharesOf } from './topology.ts';

const zoneOf = ({ metadata }: Node): string | undefined => metadata?.labels?.[zoneLabel];

/** Maintains the EndpointSlices of each service with a selector. */
export function endpointSliceController(context: ControllerContext): Controller {
  const known = context.informers.informer(services).lister;
  const endpoints = new ServiceEndpoints(context);
  const spreadServices = (): string[] => known.list().filter(isSpread).map(keyOf);
  const podsOn = podsByNode(context.informers);
  const servicesOn = (node: Node): string[] => podsOn(keyOf(node)).flatMap((pod) => servicesSelecting(known, pod));
  return reconciler(context, {
    name: 'endpointslice',
    for: services,
    owns: [endpoints.slices],
    watches: [
      podsOfServices(known),
      // Each endpoint includes the zone of its node, and topology hints depend on all nodes.
      watch(nodes, { on: ['added', 'updated'], when: changed(zoneOf), wakes: servicesOn }),
      watch(nodes, { when: changed((node) => [isReady(node), zoneOf(node)]), wakes: spreadServices }),
    ],
    reconcile: (service, key) => endpoints.sync(service, key),
    forget: (key) => endpoints.forget(key),
    // Keep slices without an owner: they are left when a Service is deleted with the policy Orphan.
    gone: (key) => endpoints.slices.removeAll(key, controllerOf),
  });
}

class ServiceEndpoints {
  readonly slices: ManagedSlices;
  readonly #pods: Lister<Pod>;
  readonly #nodes: Lister<Node>;
  readonly #triggerTimes = new TriggerTimes();
  readonly #recorder: EventRecorder;
  /** for each Service with `topology-mode: Auto`: the reason why it has no hints, or '' if it has them */
  readonly #spread = new Map<string, string>();

  constructor(context: ControllerContext) {
    this.slices = new ManagedSlices(context, managedBy);
    this.#pods = context.informers.informer(pods).lister;
    this.#nodes = context.informers.informer(nodes).lister;
    this.#recorder = context.recorder('endpoint-slice-controller');
  }

  forget(key: string): void {
    this.#triggerTimes.forget(key);
    this.#spread.delete(key);
  }

  /** Records an event, with the reason, when topology-aware hints are enabled or disabled. */
  #reportSpread(key: string, service: Service, problem: string | undefined): void {
    const now = isSpread(service) ? (problem ?? '') : undefined;
    const before = this.#spread.get(key);
    if (now === before) return;
    if (now === undefined) this.#spread.delete(key);
    else this.#spread.set(key, now);
    if (now === '') {
      const message = 'Topology Aware Hints has been enabled';
      this.#recorder.event(services, service, 'Normal', 'TopologyAwareHintsEnabled', message);
    } else if (now !== undefined || before === '') {
      const message = now ?? 'Topology Aware Hints has been disabled';
      this.#recorder.event(services, service, 'Warning', 'TopologyAwareHintsDisabled', message);
    }
  }

  async sync(service: Service, key: string): Promise<void> {
    if (!hasManagedEndpoints(service) || !this.slices.isCurrent(key)) return;
    const nodeOf = (node: string): Node | undefined => this.#nodes.get(node);
    const shares = isSpread(service) ? zoneSharesOf(this.#nodes.list()) : undefined;
    const pods = podsOf(service, this.#pods);
    const { spreadProblem, ...plan } = planSlices(service, pods, this.slices.of(key, service), { nodeOf, shares });
    this.#reportSpread(key, service, spreadProblem);
    const triggerTime = this.#triggerTimes.next(service, pods);
    const timed = (slices: EndpointSlice[]): EndpointSlice[] =>
      slices.map((slice) => withTriggerTime(slice, triggerTime));
    await this.slices.apply(key, service, { ...plan, create: timed(plan.create), update: timed(plan.update) });
  }
}
