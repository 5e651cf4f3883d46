/** `/apis//` → `/apis`. It uses a loop, because `/\/+$/` needs quadratic time if other text follows many slashes. */
export function withoutTrailingSlashes(path: string): string {
  let end = path.length;
  while (path[end - 1] === '/') end--;
  return path.slice(0, end);
}
