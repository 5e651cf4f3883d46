import { setOwn } from '../../meta/clone.ts';
import { mainAndInit } from '../../pods/containers.ts';
import { imageTag } from '../../pods/image-tag.ts';
import type {
  Container,
  EphemeralContainer,
  HostPathVolumeSource,
  HTTPGetAction,
  ObjectFieldSelector,
  PersistentVolumeClaimSpec,
  Pod,
  PodSpec,
  PodStatus,
  Probe,
  ServiceAccountTokenProjection,
  Volume,
} from '../../types/core-v1.ts';

/** Sets the defaults that apply only to Pods, not to pod templates. */
export function podDefaults(pod: Pod): void {
  const spec = pod.spec;
  if (spec === undefined) return;
  for (const container of mainAndInit(spec)) requestsFromLimits(container);
  spec.enableServiceLinks ??= true;
  // objects stored by older versions may have a negative grace period
  if ((spec.terminationGracePeriodSeconds ?? 0) < 0) spec.terminationGracePeriodSeconds = 1;
  if (spec.hostNetwork) {
    for (const container of mainAndInit(spec)) {
      for (const port of container.ports ?? []) port.hostPort ||= port.containerPort;
    }
  }
}

function requestsFromLimits(container: Container): void {
  const limits = container.resources?.limits;
  if (limits === undefined || container.resources === undefined) return;
  const requests: Record<string, string> = { ...container.resources.requests };
  for (const name of Object.keys(limits)) {
    if (!Object.hasOwn(requests, name)) setOwn(requests, name, limits[name]);
  }
  container.resources.requests = requests;
}

function podSpecDefaults(spec: PodSpec): void {
  spec.dnsPolicy ||= 'ClusterFirst';
  spec.restartPolicy ||= 'Always';
  spec.securityContext ??= {};
  spec.terminationGracePeriodSeconds ??= 30;
  spec.schedulerName ||= 'default-scheduler';
  // keep the deprecated alias `serviceAccount` in sync
  if (spec.serviceAccountName) spec.serviceAccount = spec.serviceAccountName;
  else if (spec.serviceAccount) spec.serviceAccountName = spec.serviceAccount;
}

/** Keeps `podIP` equal to the first entry of `podIPs`. If they differ, `podIP` wins. */
function podStatusDefaults(status: PodStatus): void {
  if (status.podIP && status.podIPs?.[0]?.ip !== status.podIP) status.podIPs = [{ ip: status.podIP }];
  if (status.podIPs?.[0]?.ip) status.podIP = status.podIPs[0].ip;
}

function containerDefaults(container: Container | EphemeralContainer): void {
  container.imagePullPolicy ||= imageTag(container.image ?? '') === 'latest' ? 'Always' : 'IfNotPresent';
  container.terminationMessagePath ||= '/dev/termination-log';
  container.terminationMessagePolicy ||= 'File';
}

function probeDefaults(probe: Probe): void {
  probe.timeoutSeconds ||= 1;
  probe.periodSeconds ||= 10;
  probe.successThreshold ||= 1;
  probe.failureThreshold ||= 3;
}

function httpGetDefaults(action: HTTPGetAction): void {
  action.path ||= '/';
  action.scheme ||= 'HTTP';
}

function objectFieldDefaults(selector: ObjectFieldSelector): void {
  selector.apiVersion ||= 'v1';
}

/** A volume without a source defaults to `emptyDir`. */
function volumeDefaults(volume: Volume): void {
  if (Object.keys(volume).every((key) => key === 'name')) volume.emptyDir = {};
  if (volume.image !== undefined) {
    volume.image.pullPolicy ||= imageTag(volume.image.reference ?? '') === 'latest' ? 'Always' : 'IfNotPresent';
  }
}

function hostPathDefaults(source: HostPathVolumeSource): void {
  source.type ??= '';
}

/** 0644 */
const defaultMode = 420;

/** Defaults the file mode of Secret, ConfigMap, downward API and projected volumes. */
function modeDefaults(source: { defaultMode?: number }): void {
  source.defaultMode ??= defaultMode;
}

function tokenProjectionDefaults(projection: ServiceAccountTokenProjection): void {
  projection.expirationSeconds ??= 3600;
}

function claimSpecDefaults(spec: PersistentVolumeClaimSpec): void {
  spec.volumeMode ??= 'Filesystem';
}

/**
 * Defaults for the types nested in a pod.
 * They apply wherever these types appear, including the templates of other kinds.
 */
export const podPartDefaults = {
  PodSpec: podSpecDefaults,
  PodStatus: podStatusDefaults,
  Container: containerDefaults,
  EphemeralContainer: containerDefaults,
  Probe: probeDefaults,
  HTTPGetAction: httpGetDefaults,
  ObjectFieldSelector: objectFieldDefaults,
  Volume: volumeDefaults,
  HostPathVolumeSource: hostPathDefaults,
  SecretVolumeSource: modeDefaults,
  ConfigMapVolumeSource: modeDefaults,
  DownwardAPIVolumeSource: modeDefaults,
  ProjectedVolumeSource: modeDefaults,
  ServiceAccountTokenProjection: tokenProjectionDefaults,
  PersistentVolumeClaimSpec: claimSpecDefaults,
};
