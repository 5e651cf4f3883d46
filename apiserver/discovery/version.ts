import { newestMinor, type ServedMinor } from '../../api/schema/features.ts';
import type { NonResourceRoute } from '../request/non-resource-route.ts';

const architectures: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386' };

/** The response to `kubectl version`: the Kubernetes version whose API we serve, with our name as a suffix. */
export const serverVersion = {
  major: '1',
  minor: '37',
  gitVersion: 'v1.37.0+kuorum',
  gitCommit: '',
  gitTreeState: 'clean',
  buildDate: '1970-01-01T00:00:00Z',
  goVersion: `node${process.version}`,
  compiler: 'v8',
  platform: `${process.platform}/${architectures[process.arch] ?? process.arch}`,
} as const;

const emulation = (minor: ServedMinor): object => ({
  emulationMajor: '1',
  emulationMinor: String(minor),
  minCompatibilityMajor: '1',
  minCompatibilityMinor: String(minor - 1),
});

/** `minor` is the emulated Kubernetes minor version, which may be older than `serverVersion`. */
export const versionRoutes = (minor: ServedMinor = newestMinor): NonResourceRoute[] =>
  (['/version', '/version/'] as const).map((path) => ({
    path,
    match: 'exact',
    handle: (ctx) => ctx.reply.json(200, { ...serverVersion, ...emulation(minor) }),
  }));
