import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { serveGrpc } from '../../../../../wire/grpc/frames/grpc-server.ts';
import type { Method } from '../../../../../wire/grpc/server.ts';
import { csiMethod, type CsiCalls } from '../csi-proto.ts';

const run = promisify(execFile);

type Handlers = { [M in keyof CsiCalls]: (request: CsiCalls[M][0]) => CsiCalls[M][1] | Promise<CsiCalls[M][1]> };

export const methodsOf = (handlers: Partial<Handlers>): Method[] =>
  Object.entries(handlers).flatMap(([path, handle]): Method[] => {
    const method = csiMethod(path);
    if (method === undefined) return [];
    const { request, response } = method;
    return [{ kind: 'unary', path, request, response, handle: handle as (message: unknown) => unknown }];
  });

const isMounted = async (path: string): Promise<boolean> =>
  (await readFile('/proc/self/mounts', 'utf8')).includes(` ${path} `);

/** Bind-mounts a folder. Does nothing if `to` is already mounted, because kubelets repeat their calls. */
async function bind(from: string, to: string): Promise<void> {
  if (await isMounted(to)) return;
  await mkdir(to, { recursive: true });
  await run('mount', ['--bind', from, to]);
}

/** Creates a loop device node with no backing file, which containers can see but not read. */
async function makeDevice(path: string): Promise<void> {
  if (!existsSync(path)) await run('mknod', [path, 'b', '7', '250']);
}

async function unmountOrRemove(path: string): Promise<void> {
  if (await isMounted(path)) await run('umount', [path]);
  else await rm(path, { recursive: true, force: true });
}

/**
 * Starts a CSI driver whose volumes are folders, which it mounts at the requested paths.
 * Its block volumes are device nodes without storage. The driver records each call in `calls`.
 */
export async function startFolderDriver(kubeletDir: string, name = 'folders.kuorum.test') {
  const endpoint = join(kubeletDir, 'csi.sock');
  const calls: string[] = [];
  const note = (what: string): Record<string, never> => {
    calls.push(what);
    return {};
  };
  const handlers: Handlers = {
    '/pluginregistration.Registration/GetInfo': () => ({
      type: 'CSIPlugin',
      name,
      endpoint,
      supportedVersions: ['1.0.0'],
    }),
    '/pluginregistration.Registration/NotifyRegistrationStatus': ({ pluginRegistered }) =>
      note(`registered ${pluginRegistered}`),
    '/csi.v1.Node/NodeGetInfo': () => ({
      nodeId: 'id-1',
      maxVolumesPerNode: 5,
      accessibleTopology: { segments: { 'kuorum.test/rack': 'r1' } },
    }),
    '/csi.v1.Node/NodeGetCapabilities': () => ({ capabilities: [{ rpc: { type: 1 } }, { rpc: { type: 3 } }] }),
    '/csi.v1.Node/NodeStageVolume': async ({ volumeId, stagingTargetPath, publishContext, volumeCapability }) => {
      if (volumeCapability.block) return note(`stage ${volumeId}`);
      const folder = join(kubeletDir, 'data', volumeId);
      await mkdir(folder, { recursive: true, mode: 0o777 });
      await bind(folder, stagingTargetPath);
      return note(`stage ${volumeId} ${publishContext['device'] ?? ''}`.trim());
    },
    '/csi.v1.Node/NodePublishVolume': async (request) => {
      const { volumeId, stagingTargetPath, targetPath, volumeContext, volumeCapability } = request;
      if (volumeCapability.block) await makeDevice(targetPath);
      else await bind(stagingTargetPath, targetPath);
      return note(`publish ${volumeId} ${volumeContext['csi.storage.k8s.io/pod.name'] ?? ''}`.trim());
    },
    '/csi.v1.Node/NodeExpandVolume': ({ volumeId, capacityRange: { requiredBytes } }) => {
      note(`expand ${volumeId} ${requiredBytes}`);
      return { capacityBytes: requiredBytes };
    },
    '/csi.v1.Node/NodeUnpublishVolume': async ({ volumeId, targetPath }) => {
      await unmountOrRemove(targetPath);
      return note(`unpublish ${volumeId}`);
    },
    '/csi.v1.Node/NodeUnstageVolume': async ({ volumeId, stagingTargetPath }) => {
      await unmountOrRemove(stagingTargetPath);
      return note(`unstage ${volumeId}`);
    },
  };
  await mkdir(join(kubeletDir, 'plugins_registry'), { recursive: true });
  const urls = [`unix://${endpoint}`, `unix://${join(kubeletDir, 'plugins_registry', `${name}-reg.sock`)}`];
  const server = await serveGrpc({ urls, methods: methodsOf(handlers) });
  return { name, calls, close: () => server.close() };
}
