import { matcherOfSelector } from '../../meta/labels.ts';
import type { LabelSelector } from '../../types/meta-v1.ts';
import type { ScaleAccess } from '../kind.ts';

interface Workload {
  spec?: { replicas?: number; selector?: LabelSelector };
  status?: { replicas?: number };
}

/** The `/scale` subresource for kinds whose replicas and selector are at the same paths as in a Deployment. */
export const workloadScale: ScaleAccess<Workload> = {
  replicas: ({ spec }) => spec?.replicas ?? 0,
  statusReplicas: ({ status }) => status?.replicas ?? 0,
  selector: ({ spec }) => matcherOfSelector(spec?.selector).toString(),
};
