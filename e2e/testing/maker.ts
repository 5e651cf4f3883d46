/** The project that a cluster's component comes from. */
export type Maker = 'kuorum' | 'kubernetes';

export const makers: readonly Maker[] = ['kuorum', 'kubernetes'];
