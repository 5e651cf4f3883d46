import type { Controller } from './controller-context.ts';

/** A controller, or a shared helper that must stop together with the controllers. */
type Part = Pick<Controller, 'stop'> & Partial<Controller>;

/** Combines several parts into one controller. Use it if they implement a single controller of Kubernetes. */
export const combinedController = (...parts: readonly Part[]): Controller => ({
  start: () => parts.forEach((part) => part.start?.()),
  stop: async () => void (await Promise.all(parts.map((part) => part.stop()))),
});
