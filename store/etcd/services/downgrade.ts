import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import type { DowngradeRequest, DowngradeResponse } from '../../../wire/proto/etcd-types.ts';
import type { Loose } from '../../../wire/proto/load.ts';
import { etcdError } from '../state-machine/errors.ts';
import type { MemberContext } from '../driver/member-context.ts';
import { storageVersion } from '../options/version.ts';

const action = { validate: 0, enable: 1, cancel: 2 } as const;
const versionForm = /^v?(\d+)\.(\d+)(\.\d+)?([-+][0-9A-Za-z.+-]*)?$/;

/** etcd shows a cluster's version as major.minor */
const [major = 0, minor = 0] = storageVersion.split('.').map(Number);
const clusterVersion = `${major}.${minor}`;

/**
 * etcd can downgrade a cluster by one minor version. There is no older Kuorum to downgrade to, so where etcd would
 * accept the target version, we refuse it with an explanation. In all other cases we answer as etcd does.
 */
export async function downgrade(context: MemberContext, request: DowngradeRequest): Promise<Loose<DowngradeResponse>> {
  // like etcd, accept a cancellation even if no downgrade is in progress
  if (request.action === action.cancel) return { version: clusterVersion };
  if (request.action !== action.validate && request.action !== action.enable) {
    throw new GrpcError(grpcCode.unknown, 'etcdserver: unknown method');
  }
  const target = versionForm.exec(request.version);
  if (target === null) throw etcdError('downgrade-version-format');
  await context.barrier.wait();
  if (Number(target[1]) !== major || Number(target[2]) !== minor - 1) throw etcdError('downgrade-version');
  throw new GrpcError(
    grpcCode.unimplemented,
    `etcdserver: Kuorum has no data format for version ${request.version}: a cluster cannot be downgraded`,
  );
}
