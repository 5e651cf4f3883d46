import type { Container, PodSpec } from '../../../api/types/core-v1.ts';
import type { Reference } from './cluster-view.ts';

/** Returns the containers of a pod with their paths, such as `spec.containers.0`. */
export const containersIn = (spec: PodSpec | undefined): (readonly [Container, string])[] =>
  (['initContainers', 'containers'] as const).flatMap((list) =>
    (spec?.[list] ?? []).map((container, i) => [container, `spec.${list}.${i}`] as const),
  );

/** Returns the objects without which a pod cannot start. Their `field` paths are relative to the pod. */
export function requiredBy(spec: PodSpec | undefined, namespace: string, withOptional = false): Reference[] {
  const found: Reference[] = [];
  const add = (
    kind: Reference['kind'],
    field: string,
    { name, optional }: { name?: string; optional?: boolean } = {},
  ) => {
    if (name && (withOptional || optional !== true)) found.push({ kind, namespace, name, field });
  };
  for (const [{ env = [], envFrom = [] }, path] of containersIn(spec)) {
    for (const [i, { configMapRef, secretRef }] of envFrom.entries()) {
      add('ConfigMap', `${path}.envFrom.${i}`, configMapRef);
      add('Secret', `${path}.envFrom.${i}`, secretRef);
    }
    for (const [i, { valueFrom }] of env.entries()) {
      add('ConfigMap', `${path}.env.${i}`, valueFrom?.configMapKeyRef);
      add('Secret', `${path}.env.${i}`, valueFrom?.secretKeyRef);
    }
  }
  for (const [i, { configMap, secret, projected, persistentVolumeClaim }] of (spec?.volumes ?? []).entries()) {
    const field = `spec.volumes.${i}`;
    add('ConfigMap', field, configMap);
    add('Secret', field, { ...secret, name: secret?.secretName });
    add('PersistentVolumeClaim', field, { name: persistentVolumeClaim?.claimName });
    for (const source of projected?.sources ?? []) {
      // skip kube-root-ca.crt: it is briefly missing from every new namespace, until a controller publishes it
      if (source.configMap?.name !== 'kube-root-ca.crt') add('ConfigMap', field, source.configMap);
      add('Secret', field, source.secret);
    }
  }
  for (const [i, { resourceClaimName, resourceClaimTemplateName }] of (spec?.resourceClaims ?? []).entries()) {
    add('ResourceClaim', `spec.resourceClaims.${i}`, { name: resourceClaimName });
    add('ResourceClaimTemplate', `spec.resourceClaims.${i}`, { name: resourceClaimTemplateName });
  }
  return found;
}

export const wordsOf = ({ command = [], args = [] }: Container): string[] => [...command, ...args];

/** Joins a container's command, arguments and environment values into one string. */
export const settingsOf = (container: Container): string =>
  [...wordsOf(container), ...(container.env ?? []).map(({ value }) => value ?? '')].join(' ');

/** Returns the Services whose DNS names, such as `db.shop.svc`, occur in a string. Other domains may be elsewhere. */
export const servicesIn = (text: string): Reference[] =>
  [...text.matchAll(/(?<![\w)}-])([a-z][a-z\d-]{0,62})\.([a-z\d-]{1,63})\.svc(?:\.cluster\.local)?\.?(?![\w.-])/g)].map(
    ([, name = '', namespace = '']) => ({
      kind: 'Service',
      namespace,
      name,
    }),
  );
