/** Hides a URL's password, for messages and logs. The URL may be invalid, so the password ends only at the last `@`. */
export const shownUrl = (url: string): string =>
  url.replace(/^(\w+:\/\/[^/:]*:|(?!\w+:\/\/)[^:]*:).*@/s, '$1(hidden)@');
