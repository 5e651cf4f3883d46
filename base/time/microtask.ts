const resolved = Promise.resolve();

/**
 * Runs `action` when the current callback has returned. This is cheaper than `queueMicrotask` and `process.nextTick`,
 * which create an async resource for each call.
 */
export const inMicrotask = (action: () => void): void => void resolved.then(action);
