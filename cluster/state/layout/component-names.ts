/**
 * In files and JSON, the balancer is named `front` and the router `boundary`. Commands print `balancer` and `router`,
 * and accept both forms. `kuorum logs` accepts only `front` and `boundary`, because `balancer` and `router` may be
 * names of pods.
 */
const plainNames = new Map([
  ['front', 'balancer'],
  ['boundary', 'router'],
]);

export const plainName = (component: string): string => plainNames.get(component) ?? component;

export const releasedName = (word: string): string => [...plainNames].find(([, plain]) => plain === word)?.[0] ?? word;

export const resumeCommand = (component: string): string => `kuorum resume ${plainName(component)}`;

/** Says that a component is paused, and how to resume it. */
export const pausedText = (component: string): string =>
  `${plainName(component)} is paused; let it continue with \`${resumeCommand(component)}\``;
