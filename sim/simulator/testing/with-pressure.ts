import type { MemberPlatform } from '../../../store/etcd/member/member-platform.ts';

/** Makes the state machine report a full buffer whenever `pressure` returns a promise. */
export const withPressure = (platform: MemberPlatform, pressure: () => Promise<void> | undefined): MemberPlatform => ({
  ...platform,
  openRaft: (options) => {
    const apply = options.stateMachine.apply.bind(options.stateMachine);
    options.stateMachine.apply = (entries) => apply(entries) ?? pressure();
    return platform.openRaft(options);
  },
});
