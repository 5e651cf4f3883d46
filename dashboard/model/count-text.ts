/** `12345` → `12,345`. `toLocaleString` would first load the browser's locale data. */
export const countText = (count: number): string => String(count).replaceAll(/\B(?=(\d{3})+$)/g, ',');
