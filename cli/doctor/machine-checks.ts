import { execFile } from 'node:child_process';
import { freemem } from 'node:os';
import { promisify } from 'node:util';
import { serverVersion } from '../../apiserver/discovery/version.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { messageOf } from '../../base/user-error.ts';
import { machineErrorText } from '../../cluster/process.ts';
import { faultOf, ok, warning, type Finding } from '../../base/system/finding.ts';

const loaders: Readonly<Record<string, () => Promise<unknown>>> = {
  'classic-level': () => import('classic-level'),
  bcrypt: () => import('bcrypt'),
};

export async function checkNativeModules(load = loaders): Promise<Finding> {
  for (const [name, loadIt] of Object.entries(load)) {
    try {
      await loadIt();
    } catch (error) {
      return faultOf('native modules', machineErrorText(error) ?? `${name} does not load: ${messageOf(error)}`);
    }
  }
  return ok('native modules', Object.keys(load).join(', '));
}

const processBytes = 150 * 1024 * 1024;

/** Checks that there is enough free memory to start `processes` additional processes. */
export function checkMemory(processes: number, freeBytes = freemem()): Finding {
  const mebibytes = (bytes: number): string => `${Math.round(bytes / 1024 / 1024)} MiB`;
  const needed = processes * processBytes;
  const text = `${mebibytes(freeBytes)} free`;
  if (freeBytes >= needed) return ok('memory', text);
  const want = `${text}, but ${processes} processes need about ${mebibytes(needed)}`;
  return warning('memory', want, 'End other programs, or start fewer replicas: kuorum up --replicas 1 --nodes 1');
}

const proxyNames = ['http_proxy', 'https_proxy', 'all_proxy'];
const coversLoopback = /^(\*|127\.0\.0\.1(\/32)?|127\.0\.0\.0\/8|127\.\*|\.?localhost)$/;

export function checkProxy(environment: NodeJS.ProcessEnv = process.env): Finding {
  const set = Object.keys(environment).filter((name) => proxyNames.includes(name.toLowerCase()) && environment[name]);
  if (set.length === 0) return ok('proxy', 'no proxy variables');
  const namesIn = (list = ''): string[] => list.split(',').map((name) => name.trim());
  // curl and Python prefer the lower-case variable
  const names = namesIn(environment['no_proxy'] || environment['NO_PROXY']);
  if (names.some((name) => coversLoopback.test(name) && !name.includes('localhost'))) {
    return ok('proxy', `${set.join(', ')} is set, but not used for 127.0.0.1`);
  }
  const wanted = [...new Set([...names, ...namesIn(environment['NO_PROXY']), '127.0.0.1', 'localhost'])]
    .filter(Boolean)
    .join(',');
  return warning(
    'proxy',
    `${set.join(', ')} makes clients such as curl and Python connect to this cluster (127.0.0.1) through the proxy`,
    `export NO_PROXY=${shellQuote(wanted)} no_proxy=${shellQuote(wanted)}`,
  );
}

const toolsPage = 'https://kubernetes.io/docs/tasks/tools/';
const kubectlTimeoutMs = 10_000;

/** `output` comes from `kubectl version --client -o json`. */
export function checkKubectlVersion(output: string): Finding {
  const found = /"gitVersion": "v?(\d+)\.(\d+)([^"]*)"/.exec(output);
  if (found === null)
    return warning('kubectl', 'kubectl does not report its version', `Install a current one: ${toolsPage}`);
  const [, major = '', minor = '', rest = ''] = found;
  const text = `kubectl ${major}.${minor}${rest}`;
  const behind = Number(serverVersion.minor) - Number(minor);
  if (Math.abs(behind) <= 1) return ok('kubectl', text);
  return warning(
    'kubectl',
    `${text} is ${Math.abs(behind)} minor versions ${behind > 0 ? 'older' : 'newer'} than the API (${serverVersion.major}.${serverVersion.minor}); Kubernetes supports a skew of only one`,
    `Install one that fits: ${toolsPage}`,
  );
}

export async function kubectl(): Promise<Finding> {
  try {
    const args = ['version', '--client', '-o', 'json'];
    const { stdout } = await promisify(execFile)('kubectl', args, { timeout: kubectlTimeoutMs });
    return checkKubectlVersion(stdout);
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    const text = isMissing ? 'kubectl is not installed, or not in PATH' : `kubectl does not run: ${messageOf(error)}`;
    return warning('kubectl', text, `Install it: ${toolsPage}`);
  }
}
