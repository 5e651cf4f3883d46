/** Reads the tag of an image reference. The default imagePullPolicy depends on the tag. */
const pathComponent = '[a-z0-9]+(?:(?:\\.|_|__|-+)[a-z0-9]+)*';
const pathPattern = new RegExp(`^${pathComponent}(?:/${pathComponent})*$`);
const domainPattern =
  /^(?:[a-zA-Z0-9]|[a-zA-Z0-9][a-zA-Z0-9-]*[a-zA-Z0-9])(?:\.(?:[a-zA-Z0-9]|[a-zA-Z0-9][a-zA-Z0-9-]*[a-zA-Z0-9]))*(?::[0-9]+)?$|^\[[a-fA-F0-9:]+\](?::[0-9]+)?$/;
const digestPattern = /^[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,}$/;
const tagPattern = /^[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}$/;

/** Returns the tag; `latest` if there is neither tag nor digest; '' if there is only a digest or `image` is invalid. */
export function imageTag(image: string): string {
  if (image.length > 1024 || /^[a-f0-9]{64}$/.test(image)) return '';
  const at = image.indexOf('@');
  const digest = at < 0 ? undefined : image.slice(at + 1);
  let name = at < 0 ? image : image.slice(0, at);
  if (digest !== undefined && !digestPattern.test(digest)) return '';
  let tag: string | undefined;
  const colon = name.lastIndexOf(':');
  if (colon > name.lastIndexOf('/')) {
    tag = name.slice(colon + 1);
    name = name.slice(0, colon);
    if (!tagPattern.test(tag)) return '';
  }
  const slash = name.indexOf('/');
  const hasDomain = slash > 0 && domainPattern.test(name.slice(0, slash));
  if (!pathPattern.test(hasDomain ? name.slice(slash + 1) : name)) return '';
  return tag ?? (digest === undefined ? 'latest' : '');
}
