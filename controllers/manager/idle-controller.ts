import type { Controller } from './controller-context.ts';

/** A no-op, used in place of a controller that has nothing to do under the current settings. */
export const idleController: Controller = { start: () => {}, stop: () => Promise.resolve() };
