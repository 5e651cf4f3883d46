/** Looks up a uid in the text of /etc/passwd. */
export const userNameIn = (passwd: string, uid: number | string): string | undefined =>
  new RegExp(`^([^:\n]+):[^:\n]*:${uid}:`, 'm').exec(passwd)?.[1];
