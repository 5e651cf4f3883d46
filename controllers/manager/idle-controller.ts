import type { Controller } from './controller-context.ts';

/** A no-op in place of a controller that has nothing to do with the current settings. */
export const idleController: Controller = { start: () => {}, stop: () => Promise.resolve() };
