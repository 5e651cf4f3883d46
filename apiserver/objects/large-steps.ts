/** Large objects are defaulted and validated on a worker thread. */
import type { Features } from '../../api/schema/features.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import { waitForExclusiveTurn } from '../../base/time/slices.ts';
import { largeBytes } from '../storage/large-bytes.ts';
import { refusalOf, runStepOnThread, type StepOutput } from '../thread/object-thread.ts';
import type { Prepared } from './object-preparation.ts';
import type { PreviousObject, ObjectWrite } from './object-write.ts';
import { shareParts } from './shared-parts.ts';
import { needsWebhook } from './webhook-scope.ts';

/**
 * A step is one task for the worker thread. These fields name the step's resource, so that the thread can look up its
 * ResourceEntry.
 */
export interface StepResource {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  /** for a custom resource, identifies the current state of its CRD: the uid, the spec's hash and the accepted names */
  readonly definition: string | undefined;
}

/**
 * The step `complete` adds defaults and managedFields to the new object of an update.
 * The step `check` validates an object and returns its final form.
 */
export interface ObjectStep extends StepResource {
  readonly step: 'complete' | 'check';
  readonly subresource: string;
  readonly fieldManager: string;
  readonly nowMs: number;
  readonly features: Features;
  /** the new object as JSON */
  readonly object: string;
  /** the existing object as JSON; undefined for a new object */
  readonly live: string | undefined;
  /** `live` in its storage API version. Set only if `check` needs it and the request uses a different API version */
  readonly stored?: string;
}

export interface CheckedObject {
  readonly object: KubeObject;
  /** warnings to send to the client, but only if admission accepts the object */
  readonly warnings: readonly string[];
  readonly isUnchanged: boolean;
}

/** True if the request body or the existing object (`storedBytes`) is large enough to need the worker thread. */
export const isLarge = ({ bodyBytes }: Pick<ObjectWrite, 'bodyBytes'>, storedBytes = 0): boolean =>
  Math.max(bodyBytes, storedBytes) >= largeBytes;

/** True if the worker thread builds the next version of `live`. That thread cannot call a conversion webhook. */
export const isLargeChange = (write: ObjectWrite, live: KubeObject, storedBytes = 0): boolean =>
  isLarge(write, storedBytes) && !needsWebhook(write.entry, live);

/** The flags for an object that the worker thread has built: it already has its defaults and managedFields. */
export const preparedLarge: Prepared = { hasManagers: true, isComplete: true };

export const stepResource = ({ info, custom }: ResourceEntry): StepResource => ({
  group: info.group,
  version: info.version,
  resource: info.resource,
  definition: custom?.identity,
});

/** Resolves to the object in a step's output. Rejects with the step's error if the step refused the object. */
export async function objectOfStep(entry: ResourceEntry, output: StepOutput): Promise<KubeObject> {
  if (output.object === undefined) throw refusalOf(output);
  await waitForExclusiveTurn();
  const object = JSON.parse(output.object) as KubeObject;
  if (output.sharesParts) shareParts(entry, object);
  await waitForExclusiveTurn(); // yield again, because the caller encodes the object next
  return object;
}

function run(
  step: ObjectStep['step'],
  { entry, subresource, fieldManager, services }: ObjectWrite,
  object: KubeObject,
  live: KubeObject | undefined,
  stored = live,
): Promise<StepOutput> {
  const input: ObjectStep = {
    ...stepResource(entry),
    step,
    subresource,
    fieldManager,
    nowMs: services.clock.nowMs(),
    features: services.features,
    object: JSON.stringify(object),
    live: live && JSON.stringify(live),
    ...(stored !== live && entry.checkChange && { stored: JSON.stringify(stored) }),
  };
  return runStepOnThread(input, entry.custom?.definition);
}

export async function completeLarge(write: ObjectWrite, object: KubeObject, live: KubeObject): Promise<KubeObject> {
  const output = await run('complete', write, object, live);
  for (const warning of output.warnings) write.warn(warning);
  return objectOfStep(write.entry, output);
}

export async function checkLarge(
  write: ObjectWrite,
  object: KubeObject,
  before?: PreviousObject,
): Promise<CheckedObject> {
  const output = await run('check', write, object, before?.current, before?.stored);
  const { warnings, isUnchanged = false } = output;
  return { object: await objectOfStep(write.entry, output), warnings, isUnchanged };
}
