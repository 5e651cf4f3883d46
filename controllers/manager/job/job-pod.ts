import type { Job } from '../../../api/types/batch-v1.ts';
import type { Container, Pod } from '../../../api/types/core-v1.ts';
import { jobs } from '../../../client/resources.ts';
import { podFromTemplate } from '../pod-from-template.ts';
import type { NewPod } from './plan.ts';
import { isCounted } from './policies.ts';
import {
  failureCountAnnotation,
  failuresBefore,
  ignoredCountAnnotation,
  indexAnnotation,
  trackingFinalizer,
} from './view.ts';

const indexVariable = 'JOB_COMPLETION_INDEX';
/** the name limit of 63 characters, minus the five random ones that the server appends to `generateName` */
const generateNameMax = 58;

/** Builds a Job's pod. For an Indexed Job, the index goes into an annotation, a label, the host name and `env`. */
export function jobPod(job: Job, { index, replaces }: NewPod): Pod {
  const { metadata, spec } = podFromTemplate(jobs, job, job.spec?.template);
  const finalizers = [...new Set([...(metadata?.finalizers ?? []), trackingFinalizer])];
  if (index === undefined || !spec) return { metadata: { ...metadata, finalizers }, spec };
  const suffix = `-${index}-`;
  const name = job.metadata?.name ?? '';
  return {
    metadata: {
      ...metadata,
      finalizers,
      generateName: `${name.slice(0, generateNameMax - suffix.length)}${suffix}`,
      labels: { ...metadata?.labels, [indexAnnotation]: String(index) },
      annotations: { ...metadata?.annotations, [indexAnnotation]: String(index), ...failureCounts(job, replaces) },
    },
    spec: {
      ...spec,
      hostname: `${name}-${index}`,
      initContainers: spec.initContainers?.map(withIndexVariable),
      containers: spec.containers.map(withIndexVariable),
    },
  };
}

function withIndexVariable(container: Container): Container {
  const env = container.env ?? [];
  if (env.some(({ name }) => name === indexVariable)) return container;
  const fieldRef = { fieldPath: `metadata.labels['${indexAnnotation}']` };
  return { ...container, env: [...env, { name: indexVariable, valueFrom: { fieldRef } }] };
}

/** Returns annotations that count this index's failures: the replaced pod's counts, plus that pod's failure. */
function failureCounts(job: Job, replaces: Pod | undefined): Record<string, string> {
  if (job.spec?.backoffLimitPerIndex === undefined) return {};
  let { counted, ignored } = replaces ? failuresBefore(replaces) : { counted: 0, ignored: 0 };
  if (replaces && isCounted(job.spec.podFailurePolicy, replaces)) counted++;
  else if (replaces) ignored++;
  return {
    [failureCountAnnotation]: String(counted),
    ...(ignored > 0 ? { [ignoredCountAnnotation]: String(ignored) } : {}),
  };
}
