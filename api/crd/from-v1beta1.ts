import { parseObject } from '../codec/body.ts';
import { goJson } from '../meta/go-text.ts';
import type { KubeObject } from '../meta/kube-object.ts';
import type * as V1 from '../types/apiextensions-v1.ts';

type BetaColumn = Omit<V1.CustomResourceColumnDefinition, 'jsonPath'> & { JSONPath: string };
type BetaVersion = Omit<V1.CustomResourceDefinitionVersion, 'additionalPrinterColumns'> & {
  additionalPrinterColumns?: BetaColumn[];
};

/** In v1beta1, the spec itself holds the fields that all versions have in common. */
interface BetaSpec extends Pick<BetaVersion, 'subresources' | 'additionalPrinterColumns' | 'selectableFields'> {
  validation?: BetaVersion['schema'];
  version?: string;
  versions?: BetaVersion[];
  conversion?: { strategy?: string; webhookClientConfig?: V1.WebhookClientConfig; conversionReviewVersions?: string[] };
  preserveUnknownFields?: boolean;
}

/** Converts a CustomResourceDefinition to v1. kube-apiserver stores every definition in the shorter v1beta1 form. */
export function definitionFromV1beta1(stored: KubeObject): KubeObject {
  const { validation, subresources, additionalPrinterColumns, selectableFields, version, ...spec } =
    stored.spec as BetaSpec;
  const versions = (spec.versions ?? [{ name: version ?? '', served: true, storage: true }]).map((own) => {
    const columns = own.additionalPrinterColumns ?? additionalPrinterColumns;
    return {
      ...own,
      schema: own.schema ?? validation,
      subresources: own.subresources ?? subresources,
      additionalPrinterColumns: columns?.map(({ JSONPath, ...column }) => ({ ...column, jsonPath: JSONPath })),
      selectableFields: own.selectableFields ?? selectableFields,
    };
  });
  const { strategy = 'None', webhookClientConfig, conversionReviewVersions } = spec.conversion ?? {};
  const webhook = webhookClientConfig && { clientConfig: webhookClientConfig, conversionReviewVersions };
  // the default is true in v1beta1, and false in v1
  const preserveUnknownFields = spec.preserveUnknownFields === false ? undefined : true;
  const converted = {
    ...stored,
    apiVersion: 'apiextensions.k8s.io/v1',
    spec: { ...spec, versions, conversion: { strategy, webhook }, preserveUnknownFields },
  };
  return parseObject(goJson(converted)); // drops the undefined fields
}
