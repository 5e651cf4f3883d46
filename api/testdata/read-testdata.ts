/** Reads this folder's test data: responses of kube-apiserver, and output of k8s.io/api's Go code. For tests only. */
import { readFileSync } from 'node:fs';

/** Parses a JSON file of this folder. The type `T` is not checked. */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters
export const readTestdata = <T>(name: string): T =>
  JSON.parse(readFileSync(new URL(name, import.meta.url), 'utf8')) as T;

export const fromHex = (hex: string): Uint8Array =>
  Uint8Array.from(hex.match(/../g) ?? [], (pair) => parseInt(pair, 16));
export const toHex = (bytes: Uint8Array): string =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
