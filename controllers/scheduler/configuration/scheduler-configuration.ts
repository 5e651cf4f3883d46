/** Reads a KubeSchedulerConfiguration: https://kubernetes.io/docs/reference/scheduling/config/ */
import { readYamlFile } from '../../../api/codec/yaml.ts';
import { defaultSchedulerName } from '../profile.ts';
import type { SchedulingOptions } from '../scheduler.ts';
import { readExtenders } from './extender-settings.ts';
import { readProfile } from './profiles.ts';
import { ConfigurationError, Section } from './section.ts';

export interface ElectionSettings {
  readonly leaderElect: boolean;
  readonly leaseDurationMs: number;
  readonly renewDeadlineMs: number;
  readonly retryPeriodMs: number;
  readonly leaseNamespace: string;
  readonly leaseName: string;
}

export interface SchedulerConfiguration {
  /** the top-level fields that the file sets, such as `profiles` */
  readonly given: readonly string[];
  readonly kubeconfig: string | undefined;
  readonly scheduling: Required<Pick<SchedulingOptions, 'profiles' | 'extenders' | 'backoff'>>;
  readonly election: ElectionSettings;
}

const groupVersion = 'kubescheduler.config.k8s.io/v1';
const percentMax = 100;
const secondMs = 1000;

function readElection(section: Section): ElectionSettings {
  // as in Kubernetes, 0s and '' stand for the default
  const election = {
    leaderElect: section.boolean('leaderElect', true),
    leaseDurationMs: section.durationMs('leaseDuration', 0) || 15 * secondMs,
    renewDeadlineMs: section.durationMs('renewDeadline', 0) || 10 * secondMs,
    retryPeriodMs: section.durationMs('retryPeriod', 0) || 2 * secondMs,
    leaseNamespace: section.text('resourceNamespace', '') || 'kube-system',
    leaseName: section.text('resourceName', '') || 'kube-scheduler',
  };
  section.oneOf('resourceLock', ['leases'] as const, 'leases');
  if (election.leaderElect && election.leaseDurationMs <= election.renewDeadlineMs)
    section.fail('leaseDuration', 'must be greater than renewDeadline');
  section.end();
  return election;
}

/**
 * Reads `clientConnection`. Its fields for rate limits and content types are ignored, because our client has no rate
 * limit and chooses the content type itself.
 */
function readConnection(section: Section): string | undefined {
  const kubeconfig = section.text('kubeconfig', '') || undefined;
  for (const name of ['acceptContentTypes', 'contentType', 'qps', 'burst']) section.raw(name);
  section.end();
  return kubeconfig;
}

/**
 * Relative paths in the file are resolved against `folder`. Its default is the working directory, as in Kubernetes.
 * Throws an error that names the first wrong, unknown or unsupported field.
 */
export function readSchedulerConfiguration(source: string, folder = ''): SchedulerConfiguration {
  const value = readYamlFile(source);
  const root = new Section(value ?? {}, '');
  const apiVersion = root.text('apiVersion', '');
  const kind = root.text('kind', '');
  if (apiVersion !== groupVersion || kind !== 'KubeSchedulerConfiguration')
    throw new ConfigurationError(
      `must be a KubeSchedulerConfiguration of ${groupVersion}, not ${kind} of ${apiVersion}`,
    );
  root.integer('parallelism', 16, 1);
  // these have no effect here
  for (const name of ['enableProfiling', 'enableContentionProfiling', 'delayCacheUntilActive'])
    root.boolean(name, false);
  const percentageOfNodesToScore = root.integer('percentageOfNodesToScore', 0, 0, percentMax);
  const backoffMsFirst = root.integer('podInitialBackoffSeconds', 1, 1) * secondMs;
  const backoffMsMax = root.integer('podMaxBackoffSeconds', 10, 1) * secondMs;
  if (backoffMsMax < backoffMsFirst)
    root.fail('podMaxBackoffSeconds', 'must not be less than podInitialBackoffSeconds');
  const sections = root.sections('profiles');
  const own = sections.length === 0 ? [new Section({}, 'profiles[0]')] : sections;
  const extenders = readExtenders(root, folder);
  const ignored = extenders.flatMap(({ ignoredResources }) => ignoredResources);
  const defaults = { name: own.length === 1 ? defaultSchedulerName : '', percentageOfNodesToScore, ignored };
  const profiles = own.map((each) => readProfile(each, defaults));
  const names = profiles.map(({ schedulerName }) => schedulerName);
  const twice = names.findIndex((name, i) => names.indexOf(name) < i);
  if (twice !== -1) own[twice]?.fail('schedulerName', `Duplicate value: "${names[twice]}"`);
  const configuration = {
    given: Object.keys(value ?? {}),
    kubeconfig: readConnection(root.section('clientConnection')),
    scheduling: { profiles, extenders, backoff: { backoffMsFirst, backoffMsMax } },
    election: readElection(root.section('leaderElection')),
  };
  root.end();
  return configuration;
}
