import { getHeapStatistics } from 'node:v8';

/** Reading the heap's size is slow, so we read it again only after callers have asked for this many bytes. */
const bytesPerReading = 256 * 1024;
let bytesSinceReading = 0;
let hasRoom = true;

/** Tells a cache whether to keep data that it could compute again. False while over half of the heap is in use. */
export function heapHasRoomFor(bytes: number): boolean {
  bytesSinceReading += bytes;
  if (bytesSinceReading >= bytesPerReading) {
    bytesSinceReading = 0;
    const heap = getHeapStatistics();
    hasRoom = heap.used_heap_size < heap.heap_size_limit / 2;
  }
  return hasRoom;
}
