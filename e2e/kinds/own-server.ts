import { startTestServer } from '../../testing/api-server.ts';
import type { ServerSettings } from './kind-case.ts';
import { warningsOf, type Send } from './play.ts';

/** Runs our API server in this process, with a store in memory. */
export async function withOwnServer<T>(
  use: (send: Send) => Promise<T>,
  { served, minor, features = [] }: ServerSettings = {},
): Promise<T> {
  const server = await startTestServer({
    featureGates: new Map(features.map((feature) => [feature, true])),
    ...(served !== undefined && { runtimeConfig: new Map([[served, true]]) }),
    ...(minor !== undefined && { emulatedMinor: minor }),
  });
  try {
    return await use(async (method, path, request) => {
      const { status, json, text, headers } = await server.admin.request(method, path, request);
      return { status, json, text, warnings: warningsOf(headers.get('warning')) };
    });
  } finally {
    await server.stop();
  }
}
