import { setFlagsFromString } from 'node:v8';

/**
 * Makes V8 collect garbage when the heap has grown by 60 %. V8's default lets the heap double, which costs an API
 * server with thousands of objects a third more memory, with no measurable gain in speed.
 */
export const growHeapSlowly = (): void => setFlagsFromString('--heap-growing-percent=60');

/**
 * Lets the heap grow fourfold between collections. A store member keeps its records off the heap, so its heap is only a
 * few megabytes, and V8 would otherwise run a full collection every two seconds under load.
 */
export const growHeapFast = (): void => setFlagsFromString('--heap-growing-percent=300');
