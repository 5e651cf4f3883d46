/**
 * Converts resource.k8s.io between v1beta1 and v1. In v1beta1, a device's fields are nested under `basic`, and a
 * request has the fields of v1's `exactly` at its top level.
 */
import type * as V1 from '../../types/resource-v1.ts';
import type * as Beta from '../../types/resource-v1beta1.ts';
import { unstableForm, type UnstableForm } from '../unstable-kind.ts';
import { deviceRequestDefaults } from './resource-claim.ts';

/** Go's zero values, which are equivalent to an omitted field */
const isZero = (value: unknown): boolean => value === undefined || value === '' || value === 0;

function requestToV1({ name, firstAvailable, ...exactly }: Beta.DeviceRequest): V1.DeviceRequest {
  return {
    name,
    ...(!Object.values(exactly).every(isZero) && { exactly: { deviceClassName: '', ...exactly } }),
    ...(firstAvailable && { firstAvailable }),
  };
}

const requestToBeta = ({ name, exactly, firstAvailable }: V1.DeviceRequest): Beta.DeviceRequest => ({
  name,
  ...exactly,
  ...(firstAvailable && { firstAvailable }),
});

const claimToV1 = (spec: Beta.ResourceClaimSpec = {}): V1.ResourceClaimSpec => ({
  devices: { ...spec.devices, requests: spec.devices?.requests?.map(requestToV1) },
});

const claimToBeta = (spec: V1.ResourceClaimSpec = {}): Beta.ResourceClaimSpec => ({
  devices: { ...spec.devices, requests: spec.devices?.requests?.map(requestToBeta) },
});

/** Conversions by kind. DeviceClasses are the same in both versions. */
export const resourceV1beta1: Readonly<Record<string, UnstableForm>> = {
  ResourceClaim: unstableForm<V1.ResourceClaim, Beta.ResourceClaim>({
    toStable: (claim) => ({ ...claim, spec: claimToV1(claim.spec) }),
    toUnstable: (claim) => ({ ...claim, spec: claimToBeta(claim.spec) }),
    partDefaults: {
      // no defaults for a request without a class: it uses `firstAvailable`, whose subrequests get their own
      DeviceRequest: (request: Beta.DeviceRequest) => {
        if (request.deviceClassName) deviceRequestDefaults(request);
      },
    },
  }),
  ResourceClaimTemplate: unstableForm<V1.ResourceClaimTemplate, Beta.ResourceClaimTemplate>({
    toStable: (template) => ({ ...template, spec: { ...template.spec, spec: claimToV1(template.spec?.spec) } }),
    toUnstable: (template) => ({ ...template, spec: { ...template.spec, spec: claimToBeta(template.spec?.spec) } }),
  }),
  ResourceSlice: unstableForm<V1.ResourceSlice, Beta.ResourceSlice>({
    toStable({ spec, ...slice }) {
      const { nodeName, allNodes, devices, ...rest } = { ...spec }; // the object of a watch bookmark has no spec
      return {
        ...slice,
        spec: {
          ...rest,
          ...(nodeName && { nodeName }),
          ...(allNodes && { allNodes }),
          ...(devices && { devices: devices.map(({ name, basic }) => ({ name, ...basic })) }),
        },
      };
    },
    toUnstable: ({ spec, ...slice }) => ({
      ...slice,
      spec: { ...spec, devices: spec.devices?.map(({ name, ...basic }) => ({ name, basic })) },
    }),
  }),
};
