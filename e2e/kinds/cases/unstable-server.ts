/** Settings for an API server with all beta and alpha versions. Case groups with these settings share one server. */
export const unstableServer = { served: 'api/all' };
