import { effect, signal } from '@preact/signals';
import { orderShown, type ProblemList } from '../model/problem-list.ts';
import { subscribe, welcome, type Subscription } from './live.ts';
import { moment, namespace } from './route.ts';

/** The current problems. All views share this list, because each view shows how many there are. */
export const problems = signal<ProblemList | undefined>(undefined);

let subscription: Subscription<'problems'> | undefined;

const receive = (list: ProblemList): void => {
  problems.value = { ...list, problems: orderShown(problems.value, list) };
};

/** Keeps `problems` up to date once the page is connected. */
export function followProblems(): void {
  effect(() => {
    if (welcome.value === undefined) return;
    const request = { namespace: namespace.value, at: moment.value };
    if (subscription === undefined) subscription = subscribe('problems', request, receive);
    else subscription.more(request);
  });
}
