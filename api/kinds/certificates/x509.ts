import type * as X509 from '@peculiar/x509';

/** Loads the X.509 library on first use, because it is large. */
export async function loadX509(): Promise<typeof X509> {
  await import('reflect-metadata');
  return import('@peculiar/x509');
}
