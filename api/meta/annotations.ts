/** On Endpoints and EndpointSlices: the time of the pod or Service change that triggered the update. */
export const triggerAnnotation = 'endpoints.kubernetes.io/last-change-trigger-time';
/** The object as `kubectl apply` last sent it. */
export const lastAppliedAnnotation = 'kubectl.kubernetes.io/last-applied-configuration';
/** The label that names the Service of an EndpointSlice. */
export const serviceNameLabel = 'kubernetes.io/service-name';
