import { endpoints, services } from '../../../client/resources.ts';
import { keyOf } from '../../../client/types.ts';
import { type Controller, type ControllerContext, getByKey } from '../controller-context.ts';
import { ManagedSlices } from '../managed-slices.ts';
import { reconciler } from '../reconciler.ts';
import { watch } from '../watch.ts';
import { addressesPerSubsetMax, countInvalid, countSkipped, isMirrored, mirroredBy, planMirror } from './plan.ts';

/** Copies manually maintained Endpoints into EndpointSlices, because proxies read only EndpointSlices. */
export function endpointSliceMirroringController(context: ControllerContext): Controller {
  const recorder = context.recorder('endpoint-slice-mirroring-controller');
  const known = context.informers.informer(services).lister;
  const slices = new ManagedSlices(context, mirroredBy);
  return reconciler(context, {
    name: 'endpoint_slice_mirroring',
    for: endpoints,
    owns: [slices],
    watches: [watch(services, { wakes: keyOf })],
    async reconcile(original, key) {
      if (!isMirrored(original, getByKey(known, key))) {
        await slices.removeAll(key);
        return;
      }
      if (!slices.isCurrent(key)) return;
      const skipped = countSkipped(original);
      if (skipped > 0) {
        const message =
          `A max of ${addressesPerSubsetMax} addresses can be mirrored to EndpointSlices per Endpoints subset. ` +
          `${skipped} addresses were skipped`;
        recorder.event(endpoints, original, 'Warning', 'TooManyAddressesToMirror', message);
      }
      const invalid = countInvalid(original);
      if (invalid > 0) {
        const message = `Skipped ${invalid} invalid IP addresses when mirroring to EndpointSlices`;
        recorder.event(endpoints, original, 'Warning', 'InvalidIPAddress', message);
      }
      await slices.apply(key, original, planMirror(original, slices.of(key, original)));
    },
    gone: (key) => slices.removeAll(key),
  });
}
