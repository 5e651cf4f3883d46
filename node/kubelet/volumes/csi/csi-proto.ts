import { loadProto, type ProtoMethod } from '../../../../wire/proto/load.ts';

/** The Node service of the Container Storage Interface (csi.v1), and the kubelet's plugin registration service. */
const csi = loadProto(`
syntax = "proto3";
package csi.v1;

service Node {
  rpc NodeStageVolume(NodeStageVolumeRequest) returns (Nothing);
  rpc NodeUnstageVolume(NodeUnstageVolumeRequest) returns (Nothing);
  rpc NodePublishVolume(NodePublishVolumeRequest) returns (Nothing);
  rpc NodeUnpublishVolume(NodeUnpublishVolumeRequest) returns (Nothing);
  rpc NodeExpandVolume(NodeExpandVolumeRequest) returns (NodeExpandVolumeResponse);
  rpc NodeGetCapabilities(Nothing) returns (NodeGetCapabilitiesResponse);
  rpc NodeGetInfo(Nothing) returns (NodeGetInfoResponse);
}
message Nothing {}
message BlockVolume {}
message MountVolume { string fs_type = 1; repeated string mount_flags = 2; string volume_mount_group = 3; }
message AccessMode { int32 mode = 1; }
message VolumeCapability { BlockVolume block = 1; MountVolume mount = 2; AccessMode access_mode = 3; }
message NodeStageVolumeRequest {
  string volume_id = 1;
  map<string, string> publish_context = 2;
  string staging_target_path = 3;
  VolumeCapability volume_capability = 4;
  map<string, string> secrets = 5;
  map<string, string> volume_context = 6;
}
message NodeUnstageVolumeRequest { string volume_id = 1; string staging_target_path = 2; }
message NodePublishVolumeRequest {
  string volume_id = 1;
  map<string, string> publish_context = 2;
  string staging_target_path = 3;
  string target_path = 4;
  VolumeCapability volume_capability = 5;
  bool readonly = 6;
  map<string, string> secrets = 7;
  map<string, string> volume_context = 8;
}
message NodeUnpublishVolumeRequest { string volume_id = 1; string target_path = 2; }
message CapacityRange { int64 required_bytes = 1 [jstype = JS_NUMBER]; int64 limit_bytes = 2 [jstype = JS_NUMBER]; }
message NodeExpandVolumeRequest {
  string volume_id = 1;
  string volume_path = 2;
  CapacityRange capacity_range = 3;
  string staging_target_path = 4;
  VolumeCapability volume_capability = 5;
  map<string, string> secrets = 6;
}
message NodeExpandVolumeResponse { int64 capacity_bytes = 1 [jstype = JS_NUMBER]; }
message RpcCapability { int32 type = 1; }
message NodeServiceCapability { RpcCapability rpc = 1; }
message NodeGetCapabilitiesResponse { repeated NodeServiceCapability capabilities = 1; }
message Topology { map<string, string> segments = 1; }
message NodeGetInfoResponse {
  string node_id = 1;
  int64 max_volumes_per_node = 2 [jstype = JS_NUMBER];
  Topology accessible_topology = 3;
}
`);
const registration = loadProto(`
syntax = "proto3";
package pluginregistration;

service Registration {
  rpc GetInfo(InfoRequest) returns (PluginInfo);
  rpc NotifyRegistrationStatus(RegistrationStatus) returns (RegistrationStatusResponse);
}
message InfoRequest {}
message PluginInfo { string type = 1; string name = 2; string endpoint = 3; repeated string supported_versions = 4; }
message RegistrationStatus { bool plugin_registered = 1; string error = 2; }
message RegistrationStatusResponse {}
`);

export const csiMethod = (path: string): ProtoMethod | undefined =>
  csi.methods.get(path) ?? registration.methods.get(path);

export const nodeCapability = {
  stageUnstageVolume: 1,
  expandVolume: 3,
  singleNodeMultiWriter: 5,
  volumeMountGroup: 6,
} as const;
export const accessMode = {
  singleNodeWriter: 1,
  multiNodeReaderOnly: 3,
  multiNodeMultiWriter: 5,
  singleNodeSingleWriter: 6,
  singleNodeMultiWriter: 7,
} as const;

type StringMap = Readonly<Record<string, string>>;
type Nothing = Readonly<Record<string, never>>;

export interface VolumeCapability {
  /** a raw device, without a file system */
  readonly block?: Nothing;
  readonly mount?: {
    readonly fsType: string;
    readonly mountFlags: readonly string[];
    readonly volumeMountGroup: string;
  };
  readonly accessMode: { readonly mode: number };
}
interface VolumeRequest {
  readonly volumeId: string;
  readonly publishContext: StringMap;
  readonly stagingTargetPath: string;
  readonly volumeCapability: VolumeCapability;
  readonly secrets: StringMap;
  readonly volumeContext: StringMap;
}
export interface ExpandRequest extends Omit<VolumeRequest, 'publishContext' | 'volumeContext'> {
  readonly volumePath: string;
  readonly capacityRange: { readonly requiredBytes: number };
}
export interface PluginInfo {
  readonly type: string;
  readonly name: string;
  readonly endpoint: string;
  readonly supportedVersions: readonly string[];
}
export interface NodeInfo {
  readonly nodeId: string;
  readonly maxVolumesPerNode: number;
  readonly accessibleTopology?: { readonly segments: StringMap };
}

/** The request and response type of each method. */
export interface CsiCalls {
  '/csi.v1.Node/NodeStageVolume': [VolumeRequest, Nothing];
  '/csi.v1.Node/NodeUnstageVolume': [{ volumeId: string; stagingTargetPath: string }, Nothing];
  '/csi.v1.Node/NodePublishVolume': [VolumeRequest & { targetPath: string; readonly: boolean }, Nothing];
  '/csi.v1.Node/NodeUnpublishVolume': [{ volumeId: string; targetPath: string }, Nothing];
  '/csi.v1.Node/NodeExpandVolume': [ExpandRequest, { capacityBytes: number }];
  '/csi.v1.Node/NodeGetCapabilities': [Nothing, { capabilities: { rpc?: { type: number } }[] }];
  '/csi.v1.Node/NodeGetInfo': [Nothing, NodeInfo];
  '/pluginregistration.Registration/GetInfo': [Nothing, PluginInfo];
  '/pluginregistration.Registration/NotifyRegistrationStatus': [{ pluginRegistered: boolean; error: string }, Nothing];
}
