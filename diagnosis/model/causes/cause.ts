import type { Level } from '../state-words.ts';

/** Why something does not work, in words for people who are new to Kubernetes. */
export interface Cause {
  /** causes with the same id, on objects with the same top owner, are reported as one problem */
  readonly id: string;
  /** level `good` means only a note: the state is probably intended, or a suspicious setting does no visible harm */
  readonly level: Level;
  /** the text printed after the object's name, such as `cannot start: its image does not exist` */
  readonly what: string;
  readonly why: string;
  readonly advice: string;
  /** the field that is wrong, as a path such as `spec.containers.0.image` */
  readonly field?: string;
  /** the container whose last log lines give more detail */
  readonly log?: { readonly container: string; readonly previous: boolean };
  /** true if the cause only says that a program has failed; the program's log and settings may say why */
  readonly isVague?: boolean;
  /** true for a note that also explains why the object is not in its wanted state, such as a paused rollout */
  readonly explainsState?: boolean;
  /** true to keep `advice` even if the container's log suggests other advice (see ../mistakes) */
  readonly isAdviceFinal?: boolean;
  /** the last sentence of `advice`; it is kept if more specific advice replaces the rest */
  readonly lastAdvice?: string;
  /** RFC 3339; when the problem began, if the object's conditions do not show that */
  readonly since?: string;
  /** true for an unscheduled pod. The report then lists why each node rejects the pod */
  readonly wantsNode?: boolean;
  /**
   * If set, this cause is only a symptom, and is reported under the problem of another object: one that this object
   * owns, or one whose uid is listed here. With `[]`, only owned objects are considered.
   */
  readonly follows?: readonly string[];
  /** the uid of another object that fails for the same reason, and is reported under this problem */
  readonly explains?: string;
}

/** The id of a cause whose reason is unknown, so that it only restates the object's status. */
export const unknownId = 'unknown';

const ofLevel =
  (level: Level) =>
  (what: string, why: string, advice: string, more: Partial<Cause> = {}): Cause => ({
    id: what,
    level,
    what,
    why,
    advice,
    ...more,
  });

export const bad = ofLevel('bad');
export const warning = ofLevel('wait');
export const note = ofLevel('good');

const guessMark = 'A guess: ';

export const isGuess = (advice: string): boolean => advice.startsWith(guessMark);

/** Marks advice as a guess: the objects, events and logs suggest it, but do not prove it. */
export const guess = (advice: string): string =>
  isGuess(advice) ? advice : guessMark + advice.replace(/^[A-Z](?=[a-z ])/, (letter) => letter.toLowerCase());

/**
 * Downgrades a cause to a note. Use it for a cause that is inferred from settings alone, without an observed failure:
 * healthy clusters have such settings too.
 */
export const downgradeToNote = (cause: Cause): Cause => ({
  ...cause,
  level: 'good',
  why: `${cause.why} No failure was observed.`.trim(),
  advice: guess(cause.advice),
});

export const suspicion = (...parts: Parameters<typeof note>): Cause => downgradeToNote(note(...parts));

/** The main fields of a Kubernetes Event. */
export interface EventNote {
  readonly reason: string;
  readonly message: string;
  readonly isWarning: boolean;
  readonly count: number;
  readonly lastAt: string;
  readonly source: string;
  /** set if the event is about one container of a pod */
  readonly container?: string;
}

export const lastEvent = (events: readonly EventNote[], ...reasons: readonly string[]): EventNote | undefined =>
  events.findLast(({ reason }) => reasons.includes(reason));

/**
 * A pattern to find in a message, with the description and advice for a match. Both may refer to capture groups, as in
 * `$1`.
 */
export type Rule = readonly [pattern: RegExp, what: string, advice: string, field?: string];

/** Replaces `$1`, `$2`, … in `text` with the groups of a match. */
export const withGroups = (text: string, groups: RegExpExecArray): string =>
  text.replaceAll(/\$(\d)/g, (_, n: string) => groups[Number(n)] ?? '');

export const missingSourceRule: Rule = [
  /(configmap|secret) "([^"]+)" not found/i,
  'the $1 $2 does not exist',
  'Create it in this namespace, or correct its name.',
];

/** Returns the cause of the first rule that matches. `prefix` is prepended to the rule's description. */
export function causeByRules(rules: readonly Rule[], prefix: string, message: string): Cause | undefined {
  for (const [pattern, what, advice, field] of rules) {
    const groups = pattern.exec(message);
    if (groups === null) continue;
    return bad(prefix + withGroups(what, groups), message, withGroups(advice, groups), { field });
  }
  return undefined;
}
