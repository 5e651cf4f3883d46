/** Our clients set this query parameter to omit managedFields from lists and watches. kube-apiserver ignores it. */
export const omitManagedFieldsParam = 'omitManagedFields';
