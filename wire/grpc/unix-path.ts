const scheme = /^unixs?:(\/\/)?/;

/** The socket's path in `unix:///run/s.sock`, or `unixs:///run/s.sock` with TLS; undefined for any other URL. */
export const unixPathOf = (url: string): string | undefined => (scheme.test(url) ? url.replace(scheme, '') : undefined);

export const needsTls = (url: string): boolean => /^(https|unixs):/.test(url);
