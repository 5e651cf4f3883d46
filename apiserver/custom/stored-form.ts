import type { CustomKind } from '../../api/crd/custom-kind.ts';
import { parseGroupVersion } from '../../api/schema/schema.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { largeBytes } from '../storage/large-bytes.ts';
import type { ObjectCodec } from '../storage/object-codec.ts';

/** Converts objects to another version, in place or by returning new objects. */
export interface VersionConverter {
  convert(objects: KubeObject[], apiVersion: string): KubeObject[] | Promise<KubeObject[]>;
}

/** The conversion strategy `None`, which changes only `apiVersion`. */
export const nameConverter: VersionConverter = {
  convert(objects, apiVersion) {
    for (const object of objects) object.apiVersion = apiVersion;
    return objects;
  },
};

export interface StoredFormOptions {
  readonly group: string;
  /** the API version in which clients see the objects */
  readonly version: string;
  /** the API version in which the objects are stored */
  readonly storage: string;
  /** the kind, with its schema, for each version of the CRD */
  readonly kinds: ReadonlyMap<string, CustomKind>;
  readonly converter: VersionConverter;
  /** converts a large object on another thread; absent if the definition has a conversion webhook */
  readonly convertLarge?: LargeConverter;
}

export type LargeConverter = (json: string, into: 'shown' | 'stored') => Promise<KubeObject>;

/**
 * Converts custom objects between the stored and the requested version. On a read, it prunes and defaults them with the
 * stored version's schema, converts them, and prunes them with the requested version's schema.
 */
export class StoredForm implements ObjectCodec {
  readonly #options: StoredFormOptions;

  readonly fromLarge?: (json: string) => Promise<KubeObject>;

  constructor(options: StoredFormOptions) {
    this.#options = options;
    const { convertLarge } = options;
    if (convertLarge !== undefined) this.fromLarge = (json) => convertLarge(json, 'shown');
  }

  fromStored(objects: KubeObject[]): KubeObject[] | Promise<KubeObject[]> {
    const { group, version, kinds } = this.#options;
    for (const object of objects) {
      kinds.get(parseGroupVersion(object.apiVersion ?? '').version)?.restore(object);
      // Old objects may have no generation.
      if (object.metadata !== undefined && !object.metadata.generation) object.metadata.generation = 1;
    }
    return this.#convert(objects, `${group}/${version}`, kinds.get(version));
  }

  async toStored(object: KubeObject): Promise<KubeObject> {
    const { group, storage, kinds, convertLarge } = this.#options;
    if (object.apiVersion === `${group}/${storage}`) return object;
    if (convertLarge !== undefined) {
      const json = JSON.stringify(object);
      if (json.length >= largeBytes) return convertLarge(json, 'stored');
    }
    const [stored] = await this.#convert([structuredClone(object)], `${group}/${storage}`, kinds.get(storage));
    if (stored === undefined) throw new Error('the conversion returned no object');
    return stored;
  }

  async toVersion(object: KubeObject, apiVersion: string): Promise<KubeObject> {
    const [converted] = await this.#options.converter.convert([structuredClone(object)], apiVersion);
    return converted as KubeObject;
  }

  #convert(
    objects: KubeObject[],
    apiVersion: string,
    kind: CustomKind | undefined,
  ): KubeObject[] | Promise<KubeObject[]> {
    const others = objects.filter((object) => object.apiVersion !== apiVersion);
    if (others.length === 0) return objects;
    const isOther = new Set(others);
    const merge = (made: KubeObject[]): KubeObject[] => {
      let at = 0;
      for (const object of made) kind?.conform(object);
      return objects.map((object) => (isOther.has(object) ? (made[at++] as KubeObject) : object));
    };
    const made = this.#options.converter.convert(others, apiVersion);
    return made instanceof Promise ? made.then(merge) : merge(made);
  }
}
