import { computed, signal } from '@preact/signals';
import type { Outage } from '../model/messages.ts';
import { subscribe } from './live.ts';

/** null while the cluster answers. During an outage, the views show the last known state. */
export const outage = signal<Outage | null>(null);
export const isLive = computed(() => outage.value === null);
export const isReplaced = computed(() => outage.value?.isReplaced === true);

export const followOutages = (): void => void subscribe('outage', null, (now) => (outage.value = now));
