const percentEncoded = (character: string): string => `%${character.charCodeAt(0).toString(16).toUpperCase()}`;

/** Escapes a URL's path like Go's net/url, which escapes more characters than `encodeURI`. */
export const escapedPath = (path: string): string => encodeURI(path).replaceAll(/[!'()*?#]/g, percentEncoded);
