import type { Deployment } from '../../../api/types/apps-v1.ts';
import type { WebhookClientConfig } from '../../../api/types/admissionregistration-v1.ts';
import type { Service } from '../../../api/types/core-v1.ts';
import { ofKind, type Manifest } from '../steps.ts';

/** controller-runtime's default */
const portDefault = 9443;

/** Resolves a webhook's Service port to the port on which the operator listens. */
function portOf({ name, port = 443 }: NonNullable<WebhookClientConfig['service']>, setup: readonly Manifest[]): number {
  const service = ofKind<Service>(setup, /^Service$/).find(({ metadata }) => metadata?.name === name);
  const found = service?.spec?.ports?.find((one) => one.port === port);
  const target = found?.targetPort ?? found?.port;
  if (typeof target === 'number') return target;
  const ports = ofKind<Deployment>(setup, /^Deployment$/).flatMap(
    ({ spec }) => spec?.template.spec?.containers.flatMap((container) => container.ports ?? []) ?? [],
  );
  return ports.find((one) => target !== undefined && one.name === target)?.containerPort ?? portDefault;
}

/**
 * Returns the object with its admission and conversion webhooks pointed at the operator's process. `ca` is the CA that
 * signed the operator's certificate.
 */
export function withLocalWebhooks(object: Manifest, setup: readonly Manifest[], ca: string): Manifest {
  if (!/^(\w+WebhookConfiguration|CustomResourceDefinition)$/.test(object.kind)) return object;
  const caBundle = Buffer.from(ca).toString('base64');
  const local = (config: WebhookClientConfig): WebhookClientConfig => {
    const { service } = config;
    if (service === undefined) return { caBundle, ...config };
    return { url: `https://127.0.0.1:${portOf(service, setup)}${service.path ?? ''}`, caBundle };
  };
  const copy = structuredClone(object) as Manifest & {
    webhooks?: { clientConfig?: WebhookClientConfig }[];
    spec?: { conversion?: { webhook?: { clientConfig?: WebhookClientConfig } } };
  };
  for (const webhook of [...(copy.webhooks ?? []), copy.spec?.conversion?.webhook]) {
    if (webhook?.clientConfig) webhook.clientConfig = local(webhook.clientConfig);
  }
  return copy;
}
