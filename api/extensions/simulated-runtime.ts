import { version } from '../../base/version.ts';

/** The name of the simulated runtime in nodes' `containerRuntimeVersion` and in container ids. */
export const simulatedRuntimeName = 'kuorum-embedded';
/** Shown by `kubectl get nodes -o wide`. The upstream kubelet rejects anything but a semantic version. */
export const simulatedRuntimeVersion = `${version}-simulated`;

/** `kuorum-embedded://0.2.0-simulated` → true, `containerd://1.7.2` → false */
export const isOfSimulatedRuntime = (reference: string): boolean => reference.startsWith(`${simulatedRuntimeName}://`);
