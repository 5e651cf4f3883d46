import type { AlarmMember } from '../../../wire/proto/etcd-types.ts';
import { idToBigint } from '../options/member-ids.ts';
import type { StoreState } from './store-state.ts';

export const alarmAction = { get: 0, activate: 1, deactivate: 2 } as const;

/** etcd's AlarmType */
export const alarmKind = { none: 0, noSpace: 1, corrupt: 2 } as const;
export const alarmNames: Readonly<Record<number, string>> = { 1: 'NOSPACE', 2: 'CORRUPT' };

export function alarmsOf(state: Pick<StoreState, 'alarms'>, kind = alarmKind.none as number): AlarmMember[] {
  return [...state.alarms]
    .map((name) => name.split('/'))
    .map(([id, alarm]) => ({ memberID: idToBigint(id ?? ''), alarm: Number(alarm) }))
    .filter((found) => kind === alarmKind.none || found.alarm === kind);
}

/** True if an alarm of this kind is active. Called for each applied command, so the no-alarm case must be fast. */
export const isRaised = ({ alarms }: Pick<StoreState, 'alarms'>, kind: number): boolean =>
  alarms.size > 0 && [...alarms].some((name) => name.endsWith(`/${kind}`));
