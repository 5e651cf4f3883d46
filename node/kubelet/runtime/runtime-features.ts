import type { StatusResponse } from '../../cri/types.ts';

/** The features that a runtime reports. Older runtimes report nothing, and count as having no features. */
export interface RuntimeFeatures {
  readonly supplementalGroupsPolicy: boolean;
  /** keyed by the handler name of a RuntimeClass; '' is the default handler */
  readonly handlers: ReadonlyMap<string, HandlerFeatures>;
}

export interface HandlerFeatures {
  readonly recursiveReadOnlyMounts: boolean;
  readonly userNamespaces: boolean;
}

const noFeatures: HandlerFeatures = { recursiveReadOnlyMounts: false, userNamespaces: false };

export const featuresOf = ({ features, runtimeHandlers = [] }: Partial<StatusResponse>): RuntimeFeatures => ({
  supplementalGroupsPolicy: features?.supplementalGroupsPolicy === true,
  handlers: new Map(runtimeHandlers.map(({ name, features: own }) => [name, { ...noFeatures, ...own }])),
});

export const handlerFeatures = ({ handlers }: RuntimeFeatures, handler = ''): HandlerFeatures =>
  handlers.get(handler) ?? noFeatures;
