import { existsSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sleep } from '../../base/clock.ts';
import { withTemporaryFolder } from '../../base/files/with-temporary-folder.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { ClusterNamespaces } from './cluster-namespaces.ts';

export interface RefusedRules {
  readonly program: 'nft' | 'iptables';
  readonly reason: string;
}

/** This machine's support for containers, as `up` and `doctor` test it in a temporary node (the trial node). */
export interface TrialReport {
  /** why the layers of an image cannot be mounted */
  readonly layersError?: string | undefined;
  /** why a container cannot be started */
  readonly containerError?: string | undefined;
  /** the runtime that ran a container, such as `crun 1.21` */
  readonly runtime?: string;
  readonly refusedRules: readonly RefusedRules[];
  /** the resources (`cpu`, `memory`) whose limits are not enforced */
  readonly unlimited: readonly string[];
  /** true if containers can run as users other than root */
  readonly hasUsers: boolean;
}

/** This variable tells commands that they run in a throwaway node, which they may damage. */
export const trialVariable = 'KUORUM_TRIAL';
const secondsMax = 120;
const pollMs = 10;

/**
 * Runs shell commands in a temporary node that is set up like a cluster's node. Resolves with their stdout and stderr.
 * Rejects with the cause if the node does not start. `visible` lists the host folders that the commands need.
 */
export const tryInNode = (commands: string, visible: readonly string[] = []): Promise<string> =>
  withTemporaryFolder(join(tmpdir(), 'kuorum-try-'), (top) => tryIn(realpathSync(top), commands, visible));

/** If a signal ends this process, the removal of `top` with its state file ends the node. */
async function tryIn(top: string, commands: string, visible: readonly string[]): Promise<string> {
  const stateFile = join(top, 'state');
  const output = join(top, 'output');
  const options = { stateFile, writable: [top], visible, apiAddresses: ['10.95.0.1'], secondsMax };
  const namespaces = new ClusterNamespaces({ ...options, folder: join(top, 'ground') });
  try {
    writeFileSync(stateFile, '');
    const init = await namespaces.ensureNode({
      name: 'trial',
      files: join(top, 'node'),
      addresses: ['10.95.0.2'],
      podCidr: '10.244.1.0/24',
      simulatedPodCidr: '10.244.1.128/25',
    });
    await init.run('trial', `(export ${trialVariable}=1\n${commands}\n) >output 2>&1; mv output ${shellQuote(output)}`);
    while (!existsSync(output)) {
      if (init.pid === undefined) throw new Error(`commands in a test node did not finish in ${secondsMax} s`);
      await sleep(pollMs);
    }
    return readFileSync(output, 'utf8');
  } finally {
    await namespaces.end();
  }
}
