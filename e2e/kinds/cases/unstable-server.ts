/** Settings for an API server with all beta and alpha versions. The groups of cases that use them share one server. */
export const unstableServer = { served: 'api/all' };
