/** The Raft log commands for etcd's Auth service; see command.ts. */
import type {
  AuthRoleGrantPermissionRequest,
  AuthRoleRevokePermissionRequest,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserGrantRoleRequest,
  AuthUserRevokeRoleRequest,
  NameRequest,
  RoleRequest,
} from '../../../wire/proto/etcd-auth-types.ts';

/** The commands contain no plaintext passwords, only bcrypt hashes in `hashedPassword`. */
export const authCommandProto = `
syntax = "proto3";
package kuorum;

message AuthCommand {
  oneof command {
    etcdserverpb.AuthEnableRequest enable = 1;
    etcdserverpb.AuthDisableRequest disable = 2;
    Authenticate authenticate = 3;
    etcdserverpb.AuthUserAddRequest user_add = 4;
    etcdserverpb.AuthUserDeleteRequest user_delete = 5;
    etcdserverpb.AuthUserChangePasswordRequest user_change_password = 6;
    etcdserverpb.AuthUserGrantRoleRequest user_grant_role = 7;
    etcdserverpb.AuthUserRevokeRoleRequest user_revoke_role = 8;
    etcdserverpb.AuthRoleAddRequest role_add = 9;
    etcdserverpb.AuthRoleDeleteRequest role_delete = 10;
    etcdserverpb.AuthRoleGrantPermissionRequest role_grant_permission = 11;
    etcdserverpb.AuthRoleRevokePermissionRequest role_revoke_permission = 12;
  }
}
message Authenticate {
  string name = 1;
  string token = 2;
  uint64 checked_revision = 3 [jstype = JS_NUMBER];
}
`;

export interface Authenticate {
  name: string;
  /**
   * a random string from the member that got the request. A simple token consists of this string and the log entry's
   * index. '' if simple tokens are not used
   */
  token: string;
  /** the auth revision at which the password was checked. The check is valid only for this revision */
  checkedRevision: number;
}
export interface AuthCommand {
  enable: object | undefined;
  disable: object | undefined;
  authenticate: Authenticate | undefined;
  userAdd: AuthUserAddRequest | undefined;
  userDelete: NameRequest | undefined;
  userChangePassword: AuthUserChangePasswordRequest | undefined;
  userGrantRole: AuthUserGrantRoleRequest | undefined;
  userRevokeRole: AuthUserRevokeRoleRequest | undefined;
  roleAdd: NameRequest | undefined;
  roleDelete: RoleRequest | undefined;
  roleGrantPermission: AuthRoleGrantPermissionRequest | undefined;
  roleRevokePermission: AuthRoleRevokePermissionRequest | undefined;
}
