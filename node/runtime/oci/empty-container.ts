import type { OciSpec } from '../bundle/spec.ts';

/** Returns an OCI spec that runs one program without capabilities. The rootfs `root` must contain `proc` and `dev`. */
export const emptyContainer = (root: string, program: string, cgroupsPath: string | undefined): OciSpec => ({
  ociVersion: '1.0.2',
  process: {
    terminal: false,
    user: { uid: 0, gid: 0 },
    args: [program],
    env: [],
    cwd: '/',
    capabilities: { bounding: [], effective: [], permitted: [] },
    noNewPrivileges: true,
  },
  root: { path: root, readonly: true },
  // the OCI runtime itself needs /proc, to close its open file descriptors
  mounts: [{ destination: '/proc', type: 'proc', source: 'proc', options: ['nosuid', 'noexec', 'nodev'] }],
  linux: {
    namespaces: [{ type: 'pid' }, { type: 'mount' }, { type: 'ipc' }, { type: 'network' }],
    ...(cgroupsPath !== undefined && { cgroupsPath }),
    resources: { devices: [{ allow: false, access: 'rwm' }] },
    maskedPaths: [],
    readonlyPaths: [],
  },
});
