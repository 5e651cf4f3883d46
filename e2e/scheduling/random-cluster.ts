import type { Pod } from '../../api/types/core-v1.ts';
import {
  csiNodes,
  csiStorageCapacities,
  deviceTaintRules,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  resourceClaims,
  resourceSlices,
  volumeAttachments,
} from '../../client/resources.ts';
import type { KubeObject, ResourceRef } from '../../client/types.ts';
import { Dice } from './dice.ts';
import { randomDevices } from './random-devices.ts';
import { randomNode } from './random-nodes.ts';
import { randomPod } from './random-pods.ts';
import { randomStorage } from './random-storage.ts';

export interface RandomCluster {
  readonly objects: readonly { readonly ref: ResourceRef; readonly items: readonly KubeObject[] }[];
  /** pods of `objects` that are being deleted */
  readonly leaving: readonly Pod[];
  /** pods without a node */
  readonly waiting: readonly Pod[];
}

const nodesMax = 8;
const podsPerNodeMax = 3;

/** Makes a cluster that exercises most scheduling rules. The same seed gives the same cluster. */
export function randomCluster(seed: number, waiting: number): RandomCluster {
  const dice = new Dice(seed);
  const id = String(seed);
  const hosts = Array.from({ length: 3 + dice.below(nodesMax - 2) }, (_, i) => `n${i}-${id}`);
  const storage = randomStorage(dice, id, hosts);
  const { claims } = storage;
  const devices = randomDevices(dice, id, hosts);
  const { deviceClaims } = devices;
  const placed = hosts.flatMap((nodeName, node) =>
    dice.some(podsPerNodeMax, (i) =>
      randomPod(dice, `p${node}-${i}-${id}`, { hosts, claims, deviceClaims, nodeName, withoutPorts: i > 0 }),
    ),
  );
  return {
    objects: [
      { ref: nodes, items: hosts.map((name) => randomNode(dice, name)) },
      { ref: persistentVolumes, items: storage.volumes },
      { ref: persistentVolumeClaims, items: claims },
      { ref: csiNodes, items: storage.csiNodes },
      { ref: csiStorageCapacities, items: storage.capacities },
      { ref: volumeAttachments, items: storage.attachments },
      { ref: resourceSlices, items: devices.slices },
      { ref: resourceClaims, items: deviceClaims },
      { ref: deviceTaintRules, items: devices.taintRules },
      { ref: pods, items: placed },
    ],
    leaving: placed.filter(({ status }) => status?.phase === undefined && dice.chance(0.1)),
    waiting: Array.from({ length: waiting }, (_, i) => randomPod(dice, `w${i}-${id}`, { hosts, claims, deviceClaims })),
  };
}
