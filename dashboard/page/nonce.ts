/** Returns the page's nonce. Styles that a library adds need it, or the content security policy blocks them. */
export const styleNonce = (): string => document.querySelector<HTMLLinkElement>('link[rel=stylesheet]')?.nonce ?? '';
