import { accessGroup } from './cases/access-cases.ts';
import { admissionGroup } from './cases/admission-cases.ts';
import { applyGroup } from './cases/apply-cases.ts';
import { autoscalingGroup } from './cases/autoscaling-cases.ts';
import { betaApplyGroup, betaGroup } from './cases/beta-cases.ts';
import { batchGroup } from './cases/batch-cases.ts';
import { certificateGroup } from './cases/certificate-cases.ts';
import { classGroup } from './cases/class-cases.ts';
import { clusterClassGroup } from './cases/cluster-class-cases.ts';
import { configGroup } from './cases/config-cases.ts';
import { controlGroup } from './cases/control-cases.ts';
import { coreGroup } from './cases/core-cases.ts';
import { customGroup } from './cases/custom-cases.ts';
import { definitionGroup } from './cases/definition-cases.ts';
import { deviceGroup } from './cases/device-cases.ts';
import { gangGroup } from './cases/gang-cases.ts';
import { gatedFieldGroup } from './cases/gated-field-cases.ts';
import { deletionGroup, serviceChangeGroup } from './cases/lifecycle-cases.ts';
import { limitGroup } from './cases/limit-cases.ts';
import { networkingGroup } from './cases/networking-cases.ts';
import { newerGroup, olderGroup } from './cases/older-cases.ts';
import { operatorGroup } from './cases/operator-cases.ts';
import { podGroup } from './cases/pod-cases.ts';
import { podCertificateGroup } from './cases/pod-certificate-cases.ts';
import { podSecurityGroup } from './cases/pod-security-cases.ts';
import { policyGroup } from './cases/policy-cases.ts';
import { featureGroup, poolStatusGroup } from './cases/pool-status-cases.ts';
import { quotaGroup } from './cases/quota-cases.ts';
import { registrationGroup } from './cases/registration-cases.ts';
import { storageGroup } from './cases/storage-cases.ts';
import { storageVersionGroup } from './cases/storage-version-cases.ts';
import { trustGroup } from './cases/trust-cases.ts';
import { workloadGroup } from './cases/workload-cases.ts';
import type { KindGroup, ServerSettings } from './kind-case.ts';

/** All groups of test cases. To test another kind, write a file of cases and add its group here. */
export const allGroups: readonly KindGroup[] = [
  admissionGroup,
  applyGroup,
  configGroup,
  workloadGroup,
  batchGroup,
  storageGroup,
  limitGroup,
  quotaGroup,
  podSecurityGroup,
  classGroup,
  definitionGroup,
  customGroup,
  operatorGroup,
  accessGroup,
  certificateGroup,
  clusterClassGroup,
  controlGroup,
  networkingGroup,
  registrationGroup,
  deviceGroup,
  podGroup,
  gatedFieldGroup,
  policyGroup,
  autoscalingGroup,
  coreGroup,
  serviceChangeGroup,
  deletionGroup,
  trustGroup,
  gangGroup,
  betaGroup,
  betaApplyGroup,
  podCertificateGroup,
  storageVersionGroup,
  poolStatusGroup,
  featureGroup,
  newerGroup,
  olderGroup,
];

/** Maps each `server` setting to the groups of cases that use it. Those groups can share an API server. */
export const byServer = (groups: readonly KindGroup[]): Map<ServerSettings | undefined, KindGroup[]> =>
  Map.groupBy(groups, ({ server }) => server);
