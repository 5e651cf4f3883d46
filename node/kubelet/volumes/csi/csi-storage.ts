import type { EventRecorder } from '../../../../client/events.ts';
import { CsiDrivers, type CsiDriversOptions } from './csi-drivers.ts';
import { CsiVolumes, type CsiVolumesOptions } from './csi-volumes.ts';
import type { PodSources } from '../../sources/pod-sources.ts';

/** Manages the CSI drivers of a node and their volumes. */
export function csiStorage(
  options: CsiDriversOptions & Pick<CsiVolumesOptions, 'reportInUse'>,
  sources: PodSources,
  recorder: EventRecorder,
) {
  const drivers = new CsiDrivers(options);
  const socketOf = (name: string): string | undefined => drivers.socketOf(name);
  return { drivers, volumes: new CsiVolumes({ ...options, sources, recorder, socketOf }) };
}
