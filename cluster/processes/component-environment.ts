/** Settings for Node.js and its libraries in the environment of each component. */
export const componentEnvironment = {
  // more threads, so that fsyncs do not queue behind the store's background writes
  UV_THREADPOOL_SIZE: '8',
  GRPC_VERBOSITY: 'NONE',
  // glibc's default value. Setting it explicitly stops glibc from raising the threshold whenever a large buffer is
  // freed, which would cost each replica 15 MB more memory
  MALLOC_TRIM_THRESHOLD_: '131072',
};

/**
 * With NODE_EXTRA_CA_CERTS, Node.js parses all CA certificates at startup, which more than doubles its startup time. A
 * cluster's nodes need them only for image pulls, which load the file themselves. So the nodes get the variable under
 * another name, which Node.js ignores at startup.
 */
export const postponedCaCerts = (): Record<string, string | undefined> => ({
  NODE_EXTRA_CA_CERTS: undefined,
  KUORUM_EXTRA_CA_CERTS: process.env['NODE_EXTRA_CA_CERTS'],
});

export function restoreCaCerts({ env } = process): void {
  if (env['KUORUM_EXTRA_CA_CERTS'] !== undefined) env['NODE_EXTRA_CA_CERTS'] = env['KUORUM_EXTRA_CA_CERTS'];
}
