/** The label key and value of the identity Leases, which show that an API server is alive. */
export const identityLabel = 'apiserver.kubernetes.io/identity';
export const identityValue = 'kube-apiserver';
