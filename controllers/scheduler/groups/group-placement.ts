import type { PodGroup } from '../../../api/types/scheduling-v1beta1.ts';
import type { Log } from '../../../base/log.ts';
import type { Random } from '../../../base/random.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { chooseNode, type ChooseOptions, type Chosen, type Unschedulable } from '../choose-node.ts';
import { chooseWithExtenders } from '../choose-with-extenders.ts';
import type { Extender } from '../extender.ts';
import type { PodInfo } from '../framework.ts';
import { attemptGroup, type GroupOutcome } from './group-attempt.ts';
import type { GroupProbe, PlannedPod } from './group-preemption.ts';
import { DraftPlacement, type DraftPlacementOptions } from './draft-placement.ts';
import type { Nominations } from '../nominations.ts';
import { PodFilter } from '../pod-filter.ts';
import { groupKeyOf, minCountOf } from '../cache/pod-groups.ts';
import type { Profile } from '../profile.ts';

/** One attempt to schedule a PodGroup. */
export interface GroupAttempt {
  readonly group: PodGroup;
  /** the pods without a node */
  readonly pods: readonly PodInfo[];
  /** the number of pods that already have a node */
  readonly scheduled: number;
  readonly profile: Profile;
  /** the index of the first node to check */
  readonly startAt: number;
}

export interface GroupPlacementOptions extends DraftPlacementOptions {
  readonly nominations: Nominations;
  readonly random: Random;
  readonly log: Log;
}

/** An error in placing one pod. It ends the scheduling attempt for the pod's whole group. */
export class MemberError extends Error {
  readonly pod: PodInfo;

  constructor(pod: PodInfo, cause: unknown) {
    super(messageOf(cause), { cause });
    this.pod = pod;
  }
}

/** Finds nodes for a group's pods one after another. It changes only the scheduler's cache, and binds nothing. */
export class GroupPlacement implements GroupProbe {
  readonly #attempt: GroupAttempt;
  readonly #options: GroupPlacementOptions;

  constructor(attempt: GroupAttempt, options: GroupPlacementOptions) {
    this.#attempt = attempt;
    this.#options = options;
  }

  /** Finds nodes for the group's pods. The pods that get a node stay assumed in `draft`. */
  async into(draft: DraftPlacement, extenders: readonly Extender[]): Promise<GroupOutcome> {
    const { cache, log } = this.#options;
    const steps = this.#steps();
    let step = steps.next();
    while (!step.done) {
      const info = step.value;
      const own = extenders.filter((extender) => extender.isFor(info.pod));
      try {
        const options = this.#choiceFor(info);
        const found =
          own.length === 0
            ? chooseNode(info, cache, options)
            : await chooseWithExtenders(info, cache, own, options, log);
        step = steps.next(placeOn(draft, info, found));
      } catch (error) {
        throw new MemberError(info, error);
      }
    }
    return step.value;
  }

  place(): readonly PlannedPod[] | string {
    const { cache } = this.#options;
    return this.#try((draft) => {
      const steps = this.#steps();
      let step = steps.next();
      while (!step.done) {
        const info = step.value;
        step = steps.next(placeOn(draft, info, chooseNode(info, cache, this.#choiceFor(info))));
      }
      return step.value.refusal ?? draft.placed.map(({ info, node }) => ({ info, node }));
    });
  }

  fits(planned: readonly PlannedPod[]): boolean {
    const { cache } = this.#options;
    return this.#try((draft) =>
      planned.every(({ info, node: name }) => {
        const node = cache.nodeNamed(name);
        const { expected, filters } = this.#choiceFor(info);
        if (node === undefined || new PodFilter(info, cache, expected, filters).refusal(node)) return false;
        draft.place(info, node);
        return true;
      }),
    );
  }

  #steps(): ReturnType<typeof attemptGroup> {
    const { group, pods, scheduled } = this.#attempt;
    return attemptGroup(pods, { minCount: minCountOf(group), scheduled });
  }

  #try<T>(work: (draft: DraftPlacement) => T): T {
    const draft = new DraftPlacement(this.#options);
    try {
      return work(draft);
    } finally {
      draft.undo();
    }
  }

  /**
   * Returns the options for choosing a pod's node.
   * It ignores the nominations of the pod's own group. Those pods count once they are placed: a nominated pod counts
   * only on the node being checked, so every node would seem to break a spread constraint.
   */
  #choiceFor({ pod }: PodInfo): ChooseOptions {
    const { nominations, random } = this.#options;
    const { profile, startAt } = this.#attempt;
    const expected = nominations.before(pod).filter(({ info }) => groupKeyOf(info.pod) !== groupKeyOf(pod));
    return { ...profile, random, startAt, expected, nominated: nominations.nodeOf(pod) };
  }
}

/** Places the pod on the node that was found. If none was found, returns the reason. */
function placeOn(draft: DraftPlacement, info: PodInfo, found: Chosen | Unschedulable): Unschedulable | undefined {
  if (found.node === undefined) return found;
  draft.place(info, found.node);
  return undefined;
}
