import { useSignal, useSignalEffect, type Signal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { Failure, InputOf, TopicName, ValueOf } from '../model/messages.ts';
import { subscribe, type Subscription } from './live.ts';
import { isLive } from './outage.ts';

const retryMs = 2000;
/** Status codes of invalid requests, which are not retried. Others are, because a permission or a CRD may appear. */
const lastingCodes = new Set([400, 405, 406, 422]);

export interface Live<T extends TopicName> {
  /** the latest value; undefined before the first */
  readonly value: Signal<ValueOf<T> | undefined>;
  readonly failure: Signal<Failure | undefined>;
}

/**
 * Subscribes to a topic while the component is shown.
 * A change of `input` updates the open subscription. A change of `id` resubscribes, and clears `value` and `failure`.
 * It also resubscribes after a temporary failure, once the cluster answers.
 */
export function useTopic<T extends TopicName>(topic: T, input: InputOf<T>, id = ''): Live<T> {
  const value = useSignal<ValueOf<T> | undefined>(undefined);
  const failure = useSignal<Failure | undefined>(undefined);
  const subscription = useRef<Subscription<T>>(undefined);
  const attempts = useSignal(0);
  const sent = useRef('');
  /** whether the current subscription has received a value */
  const hasValue = useRef(false);
  const text = JSON.stringify(input);
  useEffect(() => {
    value.value = undefined;
    failure.value = undefined;
  }, [topic, id]);
  useEffect(() => {
    sent.current = text;
    hasValue.current = false;
    subscription.current = subscribe(
      topic,
      input,
      (next) => {
        hasValue.current = true;
        value.value = next;
        failure.value = undefined;
      },
      (error) => (failure.value = error),
    );
    return () => subscription.current?.end();
  }, [topic, id, attempts.value]);
  useSignalEffect(() => {
    const code = failure.value?.code;
    if (code === undefined || lastingCodes.has(code) || !isLive.value) return undefined;
    const isListRefused = topic === 'table' && failure.value?.message.includes(' cannot list ');
    // If the user may list but not watch, a refusal follows the first value at once. Each retry would flicker.
    if (code === 403 && hasValue.current && !isListRefused) return undefined;
    const timer = setTimeout(() => attempts.value++, retryMs);
    return () => clearTimeout(timer);
  });
  useEffect(() => {
    if (sent.current === text) return;
    sent.current = text;
    // a failure has ended the subscription, and the new input may not fail
    if (failure.value === undefined) subscription.current?.more(input);
    else attempts.value++;
  }, [text]);
  return { value, failure };
}
