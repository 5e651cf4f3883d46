import { isConditionTrue } from '../../meta/conditions.ts';
import { age, containerCells, nameOf, selectorText } from '../../columns/cell-text.ts';
import { humanDuration } from '../../columns/human-duration.ts';
import { fieldOr, metadataLabels } from '../../meta/fields.ts';
import { templateSpecOf } from '../../pods/template-spec.ts';
import type { Job, PodFailurePolicyOnPodConditionsPattern } from '../../types/batch-v1.ts';
import { isChanged, newPodNameWarnings } from '../../warnings/workload-warnings.ts';
import { kind } from '../kind.ts';
import { validateJobStatusUpdate } from './job-status.ts';
import { jobLabels, validateJob, validateJobUpdate } from './job-validation.ts';
import { jobSpecWarnings } from './job-warnings.ts';

/** Adds labels to the pod template, and a selector for them. Keeps values that the client has set. */
function generateSelector(job: Job): void {
  const { spec } = job;
  if (spec === undefined || spec.manualSelector) return;
  const { name = '', uid = '' } = job.metadata ?? {};
  const template = (spec.template ??= {});
  const generated = Object.fromEntries([
    ...jobLabels.name.map((label) => [label, name]),
    ...jobLabels.uid.map((label) => [label, uid]),
  ]) as Record<string, string>;
  // if the Job's own labels were defaulted from the template, add the generated labels to the Job too
  const labels = { ...generated, ...template.metadata?.labels };
  const own = job.metadata?.labels ?? {};
  if (Object.keys(own).length === 0 || own === template.metadata?.labels) {
    job.metadata = { ...job.metadata, labels: { ...labels } };
  }
  template.metadata = { ...template.metadata, labels };
  const selector = (spec.selector ??= {});
  selector.matchLabels = { [jobLabels.uid[1]]: uid, ...selector.matchLabels };
}

function completions(job: Job): string {
  const succeeded = job.status?.succeeded ?? 0;
  const { completions: wanted, parallelism = 0 } = job.spec ?? {};
  if (wanted !== undefined) return `${succeeded}/${wanted}`;
  return parallelism > 1 ? `${succeeded}/1 of ${parallelism}` : `${succeeded}/1`;
}

function jobDuration(job: Job, nowMs: number): string {
  const { startTime, completionTime } = job.status ?? {};
  if (!startTime) return '';
  return humanDuration((completionTime ? Date.parse(completionTime) : nowMs) - Date.parse(startTime));
}

/** Returns the Status column: the most important true condition, or `Terminating` for a deleted, unfinished Job. */
function jobStatus(job: Job): string {
  const holds = (type: string): boolean => isConditionTrue(job, type);
  const final = ['Complete', 'Failed'].find(holds);
  if (final !== undefined) return final;
  if (job.metadata?.deletionTimestamp) return 'Terminating';
  return ['Suspended', 'FailureTarget', 'SuccessCriteriaMet'].find(holds) ?? 'Running';
}

const int32Max = 2 ** 31 - 1;

function jobDefaults(job: Job): void {
  const spec = job.spec;
  if (spec === undefined) return;
  if (spec.completions === undefined && spec.parallelism === undefined) spec.completions = 1;
  spec.parallelism ??= 1;
  // with backoffLimitPerIndex, the Job's overall backoffLimit defaults to unlimited
  spec.backoffLimit ??= spec.backoffLimitPerIndex === undefined ? 6 : int32Max;
  const labels = spec.template?.metadata?.labels;
  if (labels !== undefined && Object.keys(job.metadata?.labels ?? {}).length === 0) {
    job.metadata = { ...job.metadata, labels };
  }
  spec.completionMode ??= 'NonIndexed';
  spec.suspend ??= false;
  spec.podReplacementPolicy ??= spec.podFailurePolicy === undefined ? 'TerminatingOrFailed' : 'Failed';
  spec.manualSelector ??= false;
}

function podConditionsPatternDefaults(pattern: PodFailurePolicyOnPodConditionsPattern): void {
  pattern.status ||= 'True';
}

export const job = kind<Job>({
  group: 'batch',
  version: 'v1',
  plural: 'jobs',
  generationOf: ['spec'],
  orphansByDefault: true,
  deleteWarning:
    'child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to remove them or ' +
    'set propagationPolicy=Orphan to suppress this warning',
  validate: validateJob,
  validateUpdate: validateJobUpdate,
  validateStatusUpdate: validateJobStatusUpdate,
  warnings: (object, old) => [
    ...newPodNameWarnings(object, old),
    ...(isChanged(object, old) ? jobSpecWarnings(object.spec, 'spec') : []),
  ],
  defaults: jobDefaults,
  partDefaults: { PodFailurePolicyOnPodConditionsPattern: podConditionsPatternDefaults },
  prepareForCreate(object) {
    object.status = {};
    generateSelector(object);
  },
  podSpecOf: templateSpecOf,
  // defaulting makes the Job share its template's labels
  sharedParts: [
    ['metadata', 'labels'],
    ['spec', 'template', 'metadata', 'labels'],
  ],
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      jobStatus(object),
      completions(object),
      jobDuration(object, nowMs),
      age(object, nowMs),
      ...containerCells(object.spec?.template),
      selectorText(object.spec?.selector),
    ],
    texts: {
      Status: 'Status of the job.',
      Completions: ['batch.v1.JobStatus', 'succeeded'],
      Duration: 'Time required to complete the job.',
      Selector: ['batch.v1.JobSpec', 'selector'],
    },
  },
  fieldLabels: { ...metadataLabels, 'status.successful': fieldOr('0', 'status.succeeded') },
});
