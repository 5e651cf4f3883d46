/** The parts of an OCI runtime configuration (runtime-spec 1.0.2) that this runtime writes. */
export interface OciMount {
  readonly destination: string;
  readonly type?: string;
  readonly source?: string;
  readonly options?: readonly string[];
  /** for an idmapped bind mount: maps the owner IDs of the mounted files to user IDs of the host */
  readonly uidMappings?: readonly OciIdMapping[];
  readonly gidMappings?: readonly OciIdMapping[];
}
export interface OciUser {
  readonly uid: number;
  readonly gid: number;
  readonly additionalGids?: readonly number[];
}
export interface OciProcess {
  readonly terminal: boolean;
  readonly user: OciUser;
  readonly args: readonly string[];
  readonly env: readonly string[];
  readonly cwd: string;
  readonly capabilities: Readonly<Record<'bounding' | 'effective' | 'permitted', readonly string[]>>;
  readonly noNewPrivileges: boolean;
  readonly oomScoreAdj?: number;
  readonly apparmorProfile?: string;
}
export interface OciNamespace {
  readonly type: 'pid' | 'mount' | 'ipc' | 'uts' | 'network' | 'user' | 'cgroup';
  /** the namespace to join; if absent, a new one is created */
  readonly path?: string;
}
export interface OciDevice {
  readonly path: string;
  readonly type: 'b' | 'c';
  readonly major: number;
  readonly minor: number;
  readonly fileMode: number;
  readonly uid: number;
  readonly gid: number;
}
export interface OciDeviceRule {
  readonly allow: boolean;
  readonly type?: 'a' | 'b' | 'c';
  readonly major?: number;
  readonly minor?: number;
  readonly access: string;
}
export interface OciResources {
  readonly devices?: readonly OciDeviceRule[];
  readonly cpu?: Readonly<{ shares?: number; quota?: number; period?: number; cpus?: string; mems?: string }>;
  readonly memory?: Readonly<{ limit?: number; swap?: number }>;
  readonly unified?: Readonly<Record<string, string>>;
}
export interface OciSeccompRule {
  readonly names: readonly string[];
  readonly action: string;
  readonly errnoRet?: number;
  readonly args?: readonly Readonly<{ index: number; value: number; valueTwo?: number; op: string }>[];
}
export interface OciSeccomp {
  readonly defaultAction: string;
  readonly defaultErrnoRet?: number;
  readonly architectures?: readonly string[];
  readonly syscalls?: readonly OciSeccompRule[];
}
export interface OciIdMapping {
  readonly containerID: number;
  readonly hostID: number;
  readonly size: number;
}
export interface OciSpec {
  readonly ociVersion: string;
  readonly process: OciProcess;
  readonly root: Readonly<{ path: string; readonly: boolean }>;
  readonly hostname?: string;
  readonly mounts: readonly OciMount[];
  readonly linux: Readonly<{
    namespaces: readonly OciNamespace[];
    devices?: readonly OciDevice[];
    uidMappings?: readonly OciIdMapping[];
    gidMappings?: readonly OciIdMapping[];
    cgroupsPath?: string;
    resources: OciResources;
    rootfsPropagation?: string;
    maskedPaths: readonly string[];
    readonlyPaths: readonly string[];
    seccomp?: OciSeccomp;
  }>;
}
