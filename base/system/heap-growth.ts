import { setFlagsFromString } from 'node:v8';

/**
 * Lets V8 collect garbage when the heap has grown by 60 %. By default it may double, which costs an API server with
 * thousands of objects a third more memory, and saves no measurable time.
 */
export const growHeapSlowly = (): void => setFlagsFromString('--heap-growing-percent=60');

/**
 * Lets the heap grow fourfold between collections. A member of the store keeps its records outside a heap of a few
 * megabytes, which V8 would otherwise mark every two seconds under load.
 */
export const growHeapFast = (): void => setFlagsFromString('--heap-growing-percent=300');
