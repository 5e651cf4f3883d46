import t from 'tap';
import { hasProc } from '../../../base/system/process-table.ts';
import { checkIpv6 } from './check-kernel.ts';

void t.test('checkIpv6 names the cause if the kernel has no IPv6', { skip: !hasProc && 'needs Linux' }, (t) => {
  const missing = '/proc/sys/net/none';
  const dual = { podCidr: '10.244.0.0/16,fd00:10:244::/56' };
  t.throws(() => checkIpv6(dual, missing), { message: /^network\.podCidr .* Remove ipv6\.disable=1/ });
  t.doesNotThrow(() => checkIpv6({ podCidr: '10.244.0.0/16' }, missing));
  t.doesNotThrow(() => checkIpv6(dual, '/proc'));
  t.end();
});
