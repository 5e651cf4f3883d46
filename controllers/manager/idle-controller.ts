import type { Controller } from './controller-context.ts';

/** A no-op that replaces a controller which the current settings leave without work. */
export const idleController: Controller = { start: () => {}, stop: () => Promise.resolve() };
