import { parseLabelSelector, type LabelMatcher } from '../../../api/meta/labels.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { messageOf } from '../../../client/api-errors.ts';
import type { SelectorProblem } from './plan.ts';

const invalid = (event: string, why: string, message = why): SelectorProblem => ({
  event,
  why,
  condition: { reason: 'InvalidSelector', message },
});

/** Parses the selector of a scale subresource. Returns a problem if the selector is missing or invalid. */
export function readSelector(text: string | undefined): LabelMatcher | SelectorProblem {
  if (!text) {
    return invalid('SelectorRequired', 'selector is required', "the HPA target's scale is missing a selector");
  }
  try {
    return parseLabelSelector(text);
  } catch (error) {
    const why = `couldn't convert selector into a corresponding internal selector object: ${messageOf(error)}`;
    return invalid('InvalidSelector', why);
  }
}

/** The selectors of all autoscalers, to find those that would fight over the same pods. */
export class AutoscalerSelectors {
  /** the selectors, by the autoscaler's `namespace/name` */
  readonly #known = new Map<string, LabelMatcher>();

  set(key: string, selector: LabelMatcher): void {
    this.#known.set(key, selector);
  }

  forget(key: string): void {
    this.#known.delete(key);
  }

  /** Returns a problem if another autoscaler of the namespace selects one of the pods. */
  conflictOf(key: string, selector: string, pods: readonly Pod[]): SelectorProblem | undefined {
    const namespace = key.slice(0, key.indexOf('/') + 1);
    const rivals = [...this.#known]
      .filter(([other]) => other.startsWith(namespace))
      .filter(([, matcher]) => pods.some(({ metadata }) => matcher.matches(metadata?.labels)))
      .map(([other]) => other)
      .sort();
    if (rivals.length < 2) return undefined;
    const why = `pods by selector ${selector} are controlled by more than one HPA (e.g. [${rivals.slice(0, 2).join(' ')}])`;
    return { event: 'AmbiguousSelector', why, condition: { reason: 'AmbiguousSelector', message: why } };
  }
}
