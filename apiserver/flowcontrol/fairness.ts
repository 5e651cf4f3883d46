/** Sets up API Priority and Fairness, or plain limits on in-flight requests if it is disabled. */
import { systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { FlowSchema, PriorityLevelConfiguration } from '../../api/types/flowcontrol-v1.ts';
import type { NonResourceRoute } from '../request/non-resource-route.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { Stage } from '../request/stage.ts';
import { flowSchema } from '../../api/kinds/flowcontrol/flow-schema.ts';
import { priorityLevelConfiguration } from '../../api/kinds/flowcontrol/priority-level-configuration.ts';
import { entryFor } from '../registry/registry.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import type { Storages } from '../objects/storages.ts';
import { markDanglingSchemas } from './dangling-schemas.ts';
import { FlowController, type LiveObjects } from './flow-controller.ts';
import { flowRoutes } from './flow-routes.ts';
import { flowStage, inFlightStage } from './flow-stage.ts';
import { maintainFlowConfiguration } from './maintain-configuration.ts';

export interface Limits {
  readonly readsMax: number;
  readonly changesMax: number;
  readonly fairness: boolean;
}

/** the defaults of kube-apiserver */
const limitsDefault: Limits = { readsMax: 400, changesMax: 200, fairness: true };

export interface Fairness {
  readonly stage: Stage;
  readonly routes: readonly NonResourceRoute[];
  readonly controller: FlowController | undefined;
  /** maintains the default FlowSchemas and priority levels until `stop` is called */
  start(objects: ObjectStore): void;
  stop(): void;
}

export function liveObjects<T>(storages: Storages, entry: ResourceEntry): LiveObjects<T> {
  const { prefix, store } = storages.of(entry);
  return {
    get changes() {
      return store.cache.changes;
    },
    all: () => [...store.cache.range(prefix)].map(({ object }) => object as unknown as T),
  };
}

export function createFairness(limits: Limits = limitsDefault, storages: Storages, log: Log): Fairness {
  const { readsMax, changesMax, fairness } = limits;
  if (!fairness || readsMax + changesMax === 0) {
    if (fairness)
      log.warn({}, 'both in-flight limits are 0, so priority and fairness is off and requests are unlimited');
    return {
      stage: inFlightStage(readsMax, changesMax),
      routes: [],
      controller: undefined,
      start: () => {},
      stop: () => {},
    };
  }
  const objectsOf = ({ group, version, resource }: RequestInfo): number => {
    const entry = entryFor(group, version, resource);
    return entry === undefined ? 1 : storages.of(entry).store.cache.size;
  };
  const schemas = liveObjects<FlowSchema>(storages, flowSchema);
  const levels = liveObjects<PriorityLevelConfiguration>(storages, priorityLevelConfiguration);
  const controller = new FlowController({
    schemas,
    levels,
    seats: readsMax + changesMax,
    clock: systemClock,
    objectsOf,
  });
  const ended = new AbortController();
  return {
    stage: flowStage(controller),
    routes: flowRoutes(controller),
    controller,
    start(objects) {
      controller.start();
      void maintainFlowConfiguration(objects, systemClock, log, ended.signal);
      void markDanglingSchemas({ schemas, levels }, objects, systemClock, ended.signal);
    },
    stop() {
      ended.abort(new Error('the server is stopping'));
      controller.stop();
    },
  };
}
