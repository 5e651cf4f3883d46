import { unstableVersions } from '../schema/unstable-versions.ts';
import { apiVersionOf } from '../schema/schema.ts';
import { unstableKind, type UnstableForm } from './unstable-kind.ts';
import type { Kind } from './kind.ts';
import { kinds } from './kinds.generated.ts';
import { resourceV1beta1 } from './resource/v1beta1.ts';

/** Conversions of alpha and beta objects, by API version and kind. A version that is not listed needs none. */
const forms: Readonly<Record<string, Readonly<Record<string, UnstableForm>>>> = {
  'resource.k8s.io/v1beta1': resourceV1beta1,
};

const mainKinds = new Map(kinds.map((kind) => [`${apiVersionOf(kind.info)}/${kind.info.resource}`, kind]));

const unstableKinds = unstableVersions.flatMap((unstable) => {
  const { group, version, resources, main = 'v1' } = unstable;
  if (main === version) return [];
  return resources.map((resource) => {
    const kind = mainKinds.get(`${group}/${main}/${resource}`);
    if (kind === undefined) throw new Error(`no kind record exists for ${resource}.${main}.${group}`);
    return unstableKind(kind, unstable, forms[apiVersionOf(unstable)]?.[kind.info.kind]);
  });
});

/** All built-in kinds, including those that are served only when enabled. */
export const allKinds: readonly Kind[] = [...kinds, ...unstableKinds];
