/** `/apis//` → `/apis`. It uses a loop, because the regex `/\/+$/` takes quadratic time on paths like `////…x`. */
export function withoutTrailingSlashes(path: string): string {
  let end = path.length;
  while (path[end - 1] === '/') end--;
  return path.slice(0, end);
}
