import { isObject } from '../../base/json-object.ts';
import { isGuess, type Cause, type EventNote } from './causes/cause.ts';
import type { Mistake } from './mistakes/suspect.ts';
import type { AnyObject, ObjectLink } from './object.ts';

/** Asks for the details of a problem, which the dashboard shows when the user clicks on the problem. */
export interface EvidenceRequest {
  readonly of: ObjectLink;
  /** the object from whose template the broken object was created */
  readonly root: ObjectLink;
  readonly field?: string;
  readonly log?: { readonly container: string; readonly previous: boolean };
  readonly wantsNode?: boolean;
  /** the time to show the evidence for, in RFC 3339; '' means the present */
  readonly at: string;
}

export interface YamlLine {
  readonly number: number;
  readonly text: string;
  readonly isMarked: boolean;
}

/** Why a pod does not fit on a node. */
export interface NodeVerdict {
  readonly node: string;
  /** the scheduler's filter, such as NodeResourcesFit */
  readonly filter: string;
  readonly reasons: readonly string[];
}

/** The dashboard's proxy sends the evidence to the page several times, each time with more of these fields. */
export interface Evidence {
  readonly excerpt?: readonly YamlLine[];
  /** the object that the excerpt is from. It is the one to edit, for example the Deployment rather than its pod */
  readonly excerptOf?: ObjectLink;
  readonly events?: readonly EventNote[];
  readonly log?: readonly string[];
  readonly mistake?: Mistake;
  /** why there is no log */
  readonly logFailure?: string;
  readonly nodes?: readonly NodeVerdict[];
  /** the number of nodes on which the pod would fit now */
  readonly suitable?: number;
}

/**
 * Returns the path at which users would edit a pod's field: in the template of the pod's Deployment, CronJob or the
 * like.
 */
export function fieldInTemplate(owner: AnyObject | undefined, field: string | undefined): string | undefined {
  if (field === undefined || owner === undefined || !isObject(owner.spec)) return undefined;
  const claims = owner.spec['volumeClaimTemplates'];
  const [, index, rest] = /^spec\.volumes\.(\d+)(.*)/.exec(field) ?? [];
  if (Array.isArray(claims) && index !== undefined) {
    // in the pods of a StatefulSet, the volumes of its claims come first
    const own = Number(index) - claims.length;
    return own < 0 ? 'spec.volumeClaimTemplates' : `spec.template.spec.volumes.${own}${rest}`;
  }
  if ('template' in owner.spec) return `spec.template.${field}`;
  return 'jobTemplate' in owner.spec ? `spec.jobTemplate.spec.template.${field}` : undefined;
}

/** Extends the cause with a `Mistake`: a user's error that was recognized in the container's log or settings. */
export function withMistake(cause: Cause, mistake: Mistake | undefined): Cause {
  if (mistake === undefined) return cause;
  if (cause.isAdviceFinal === true) return { ...cause, why: `${mistake.why} ${cause.why}`, isVague: false };
  // use only the mistake's advice if the cause is vague, or if the cause refers to no log and the mistake names a
  // field. Other causes, such as a failed probe, also keep their own advice, because the mistake may be unrelated
  const isReplaced = cause.isVague === true || (cause.log === undefined && mistake.field !== undefined);
  const both = isGuess(mistake.advice) ? [cause.advice, mistake.advice] : [mistake.advice, cause.advice];
  return {
    ...cause,
    why: isReplaced ? `${mistake.why} ${cause.why}` : `${cause.why.replace(/\.?\s*$/, '.')} ${mistake.why}`,
    advice: (isReplaced ? [mistake.advice, cause.lastAdvice ?? ''] : both).join(' ').trim(),
    field: isReplaced ? (mistake.field ?? cause.field) : cause.field,
    isVague: false,
  };
}
