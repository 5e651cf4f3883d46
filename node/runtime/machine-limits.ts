import { existsSync } from 'node:fs';
import { hostHasAppArmor } from '../../base/system/apparmor.ts';
import { readTextOrEmpty } from '../../base/system/read-or-empty.ts';
import { capabilitiesIn } from './bundle/capabilities.ts';
import type { MachineLimits } from './bundle/container-spec.ts';
import { isInitialUserNamespace, ownIds } from '../../base/system/id-ranges.ts';

/** Reads the privileges and kernel features that this process has. Its containers cannot get more than these. */
export async function machineLimits(): Promise<MachineLimits> {
  const status = await readTextOrEmpty('/proc/self/status');
  const capabilities = capabilitiesIn(/^CapEff:\s*(\w+)/m.exec(status)?.[1] ?? '0');
  const ids = await ownIds();
  return {
    capabilities,
    hasSeccomp: /^Seccomp:/m.test(status),
    hasAppArmor: hostHasAppArmor(),
    hasQueues: existsSync('/dev/mqueue'),
    // only the machine's real root may lower the OOM score; root of a user namespace may not
    oomScoreAdjMin:
      isInitialUserNamespace(ids.uids) && capabilities.includes('CAP_SYS_RESOURCE')
        ? -1000
        : Number(await readTextOrEmpty('/proc/self/oom_score_adj')),
    architecture: process.arch,
    ...ids,
  };
}
