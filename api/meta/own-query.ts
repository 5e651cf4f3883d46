/** Our clients set this query parameter to omit managedFields from lists and watches. Other API servers ignore it. */
export const omitsManagedFields = 'omitManagedFields';
