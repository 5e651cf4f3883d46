import { eventually } from '../../testing/eventually.ts';
import type { CustomResourceDefinition } from '../../api/types/apiextensions-v1.ts';
import { customEntries } from '../custom/custom-entries.ts';
import { nameConverter } from '../custom/stored-form.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { CustomEntries } from '../registry/catalog.ts';
import type { RestClient } from '../../client/rest-client.ts';

export const definitionsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';

/** Returns the CronTab CustomResourceDefinition from the Kubernetes documentation. */
export const cronTabs = (): KubeObject => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'crontabs.stable.example.com' },
  spec: {
    group: 'stable.example.com',
    scope: 'Namespaced',
    names: { plural: 'crontabs', kind: 'CronTab', shortNames: ['ct'], categories: ['all'] },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        subresources: {
          status: {},
          scale: {
            specReplicasPath: '.spec.replicas',
            statusReplicasPath: '.status.replicas',
            labelSelectorPath: '.status.labelSelector',
          },
        },
        additionalPrinterColumns: [
          { name: 'Spec', type: 'string', jsonPath: '.spec.cronSpec' },
          { name: 'Replicas', type: 'integer', jsonPath: '.spec.replicas' },
          { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
        ],
        selectableFields: [{ jsonPath: '.spec.image' }],
        schema: {
          openAPIV3Schema: {
            type: 'object',
            properties: {
              spec: {
                type: 'object',
                required: ['image'],
                properties: {
                  cronSpec: { type: 'string', default: '5 0 * * *', pattern: '^[0-9* ]+$' },
                  image: { type: 'string' },
                  replicas: { type: 'integer', minimum: 1, maximum: 10 },
                  selector: { type: 'object', additionalProperties: { type: 'string' } },
                },
              },
              status: {
                type: 'object',
                properties: { replicas: { type: 'integer' }, labelSelector: { type: 'string' } },
              },
            },
          },
        },
      },
    ],
  },
});

/** Returns the resource catalog entries that a server creates once this definition is established. */
export function entriesOf(definition: KubeObject): CustomEntries {
  const { names } = definition['spec'] as CustomResourceDefinition['spec'];
  const conditions = ['NamesAccepted', 'Established'].map((type) => ({ type, status: 'True' }));
  const established = { ...definition, status: { acceptedNames: names, conditions } };
  return customEntries(established as unknown as CustomResourceDefinition, nameConverter);
}

/** Waits until the definition is established. */
export async function waitServed(client: RestClient, name: string): Promise<KubeObject> {
  let definition: KubeObject = {};
  await eventually(`${name} is established`, async () => {
    definition = (await client.request('GET', `${definitionsPath}/${name}`)).json;
    const status = definition['status'] as { conditions?: { type: string; status: string }[] } | undefined;
    return status?.conditions?.some(({ type, status }) => type === 'Established' && status === 'True') === true;
  });
  return definition;
}
