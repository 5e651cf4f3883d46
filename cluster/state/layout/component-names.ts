/**
 * The balancer and the router keep their older names in files and in JSON. Commands print the current names, and accept
 * both. `kuorum logs` accepts only the older names, because the current ones may be names of pods.
 */
const plainNames = new Map([
  ['front', 'balancer'],
  ['boundary', 'router'],
]);

export const plainName = (component: string): string => plainNames.get(component) ?? component;

export const releasedName = (word: string): string => [...plainNames].find(([, plain]) => plain === word)?.[0] ?? word;
