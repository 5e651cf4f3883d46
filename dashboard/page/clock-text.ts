const two = (value: number): string => String(value).padStart(2, '0');

/**
 * Formats an RFC 3339 timestamp in local time, as `14:05:09`.
 * Avoids `toLocaleTimeString`, whose first call takes a browser 20 ms.
 */
export function clockText(at: string): string {
  const time = new Date(at);
  return [time.getHours(), time.getMinutes(), time.getSeconds()].map(two).join(':');
}
