/** Returns the page's nonce. A style that a library adds must carry it, or the content security policy blocks it. */
export const styleNonce = (): string => document.querySelector<HTMLLinkElement>('link[rel=stylesheet]')?.nonce ?? '';
