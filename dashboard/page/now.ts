import { signal } from '@preact/signals';

/** The current time, for showing ages. It is not updated while the page is hidden. */
export const nowMs = signal(Date.now());
const tick = (): void => {
  if (!document.hidden) nowMs.value = Date.now();
};
setInterval(tick, 1000);
document.addEventListener('visibilitychange', tick);
