/** `12345` → `12,345`. Avoids `toLocaleString`, whose first call loads the browser's locale data. */
export const countText = (count: number): string => String(count).replaceAll(/\B(?=(\d{3})+$)/g, ',');
