/** Throws Kubernetes' error unless a configuration file has the `expected` kind and one of the `versions`. */
export function expectKind(
  { apiVersion, kind }: { readonly apiVersion: string; readonly kind: string },
  expected: string,
  versions: readonly string[],
): void {
  if (kind === expected && versions.includes(apiVersion)) return;
  throw new Error(
    `no kind "${kind}" is registered for version "${apiVersion}": ${versions[0]}, ${expected} is expected`,
  );
}
