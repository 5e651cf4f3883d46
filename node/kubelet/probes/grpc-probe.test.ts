import { Server, ServerCredentials, type ServerUnaryCall, type sendUnaryData } from '@grpc/grpc-js';
import t from 'tap';
import { hostPort } from '../../../base/net/host-port.ts';
import { hasIpv6Loopback } from '../../../base/testing/ipv6.ts';
import type { CriClient } from '../../cri/client.ts';
import { realProbeRunner } from './probe-runner.ts';

const bytes = (value: Buffer): Buffer => value;
const check = {
  path: '/grpc.health.v1.Health/Check',
  requestStream: false,
  responseStream: false,
  requestSerialize: bytes,
  requestDeserialize: bytes,
  responseSerialize: bytes,
  responseDeserialize: bytes,
} as const;
/** too long for a one-byte length prefix */
const longName = 'a'.repeat(200);
const statuses: Readonly<Record<string, number>> = { '': 1, app: 1, broken: 2, [longName]: 1 };

for (const podIp of ['127.0.0.1', ...(hasIpv6Loopback ? ['::1'] : [])]) {
  void t.test(`a gRPC probe checks the health of a whole server at ${podIp}, or of one service`, async (t) => {
    const server = new Server();
    server.addService(
      { check },
      {
        check: (call: ServerUnaryCall<Buffer, Buffer>, answer: sendUnaryData<Buffer>) => {
          const service = call.request.subarray(call.request.length > 129 ? 3 : 2).toString();
          const status = statuses[service];
          if (status === undefined) answer({ code: 5, details: 'unknown service' });
          else answer(null, Buffer.from([0x08, status]));
        },
      },
    );
    const port = await new Promise<number>((resolve, reject) => {
      server.bindAsync(hostPort(podIp, 0), ServerCredentials.createInsecure(), (error, bound) =>
        error ? reject(error) : resolve(bound),
      );
    });
    t.teardown(() => server.forceShutdown());
    const target = { pod: {}, container: { name: 'c' }, containerId: 'id', podIp };
    const probe = (service?: string) =>
      realProbeRunner({} as CriClient)({ grpc: { port, service }, timeoutSeconds: 20 }, target, 'liveness');
    t.match(await probe(), { success: true });
    t.match(await probe('app'), { success: true });
    t.match(await probe(longName), { success: true });
    t.hasStrict(await probe('broken'), { success: false, output: 'service unhealthy (responded with "NOT_SERVING")' });
    t.match(await probe('other'), { success: false, output: /^error: health rpc failed: .*unknown service/ });
  });
}
