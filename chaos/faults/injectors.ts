import type { FaultName } from '../scenario/fault-kinds.ts';
import { flippedLog, flippedSnapshot, lastingDamage, tornLog, tornSnapshot } from './corruption-faults.ts';
import { crashAt, failingDisk, fullDisk, slowDisk } from './disk-faults.ts';
import type { Inject } from './injector.ts';
import { compact, crashInCompaction, crashInDefragmentation, defragment } from './maintenance-faults.ts';
import { overload } from './overload-fault.ts';
import { deaf, mute, noLink, partition, resetLinks, slowLink } from './network-faults.ts';
import { cutNode, killKubelet, pauseNode, powerCut } from './node-faults.ts';
import { changeVersion, cutReplicaPower, jumpClock, kill, pause, replace, restartAll, stop } from './process-faults.ts';

export const injectors: Readonly<Record<FaultName, Inject>> = {
  kill,
  stop,
  pause,
  'restart-all': restartAll,
  replace,
  partition,
  split: partition,
  deaf,
  mute,
  'no-link': noLink,
  'slow-link': slowLink,
  'reset-links': resetLinks,
  'slow-disk': slowDisk,
  'failing-disk': failingDisk,
  'full-disk': fullDisk,
  'crash-at': crashAt,
  compact,
  defrag: defragment,
  'crash-in-compact': crashInCompaction,
  'crash-in-defrag': crashInDefragmentation,
  'power-cut': cutReplicaPower,
  'power-cut-all': cutReplicaPower,
  'change-version': changeVersion,
  damage: lastingDamage,
  overload,
  'clock-jump': jumpClock,
  'node-power-cut': powerCut,
  'node-cut': cutNode,
  'kubelet-kill': killKubelet,
  'node-pause': pauseNode,
  'torn-log': tornLog,
  'flipped-log': flippedLog,
  'flipped-snapshot': flippedSnapshot,
  'torn-snapshot': tornSnapshot,
};
