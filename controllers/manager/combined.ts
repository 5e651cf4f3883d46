import type { Controller } from './controller-context.ts';

/** A controller, or a shared helper that must stop together with the controllers. */
type Part = Pick<Controller, 'stop'> & Partial<Controller>;

/** Starts and stops several parts as one controller, where Kubernetes has a single controller for their work. */
export const combinedController = (...parts: readonly Part[]): Controller => ({
  start: () => parts.forEach((part) => part.start?.()),
  stop: async () => void (await Promise.all(parts.map((part) => part.stop()))),
});
