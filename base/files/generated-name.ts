/**
 * True if a file's name begins with a UUID, a digest or a random id. A clean-up deletes only such names, because a user
 * may have named a folder that already holds `pods/nginx.yaml` or `containers/web`.
 */
export const isGeneratedName = (name: string): boolean => /^\.?([\da-f]{16}|[\da-f]{8}(-[\da-f]{4}){3}-)/.test(name);
