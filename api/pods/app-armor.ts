/** Reads AppArmor profiles from annotations, which Kubernetes used before it had the `appArmorProfile` field. */
import type { AppArmorProfile } from '../types/core-v1.ts';

export const appArmorAnnotation = 'container.apparmor.security.beta.kubernetes.io/';
const localhost = 'localhost/';

/** Returns undefined for an unknown profile. */
export function appArmorOfAnnotation(value: string): AppArmorProfile | undefined {
  if (value === 'unconfined') return { type: 'Unconfined' };
  if (value === 'runtime/default') return { type: 'RuntimeDefault' };
  if (!value.startsWith(localhost)) return undefined;
  const name = value.slice(localhost.length);
  return name.trim() === name && name !== '' ? { type: 'Localhost', localhostProfile: name } : undefined;
}
