/** Whose implementation of a component a cluster runs: ours or upstream's. */
export type Maker = 'kuorum' | 'kubernetes';

export const makers: readonly Maker[] = ['kuorum', 'kubernetes'];
