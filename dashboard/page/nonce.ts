/** Returns the page's nonce. The content security policy blocks any style that a library adds without it. */
export const styleNonce = (): string => document.querySelector<HTMLLinkElement>('link[rel=stylesheet]')?.nonce ?? '';
