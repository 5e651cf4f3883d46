import { execFile } from 'node:child_process';
import { isatty } from 'node:tty';
import type { ClientPem } from '../base/crypto/client-pem.ts';
import { machineTimeMs, systemClock } from '../base/clock.ts';
import type { Clock } from '../base/clock.ts';
import { messageOf } from '../base/message-of.ts';

/** `users[].user.exec` of a kubeconfig: a program that prints the user's credentials, such as `aws eks get-token`. */
export interface ExecSpec {
  readonly apiVersion?: string;
  readonly command: string;
  readonly args?: readonly string[] | null;
  readonly env?: readonly { readonly name: string; readonly value: string }[] | null;
  readonly installHint?: string;
  readonly interactiveMode?: 'Never' | 'IfAvailable' | 'Always';
  readonly provideClusterInfo?: boolean;
}

interface Credential {
  readonly token?: string;
  readonly clientCertificateData?: string;
  readonly clientKeyData?: string;
  readonly expirationTimestamp?: string;
}

/** Credentials that another program knows. */
export interface CredentialSource {
  /** returns the token, if the user has one; asks the program if the known credentials have expired */
  token(): Promise<string | undefined>;
  /** returns the client certificate, if the user has one: the same object until it changes */
  pem(ca: string | undefined): ClientPem;
  /** after a 401: the next call asks the program again */
  forget(): void;
}

const outputBytesMax = 1024 * 1024;
/** A program may open a browser and wait for the user. */
const programTimeoutMs = 5 * 60_000;

function run(spec: ExecSpec, input: object): Promise<string> {
  const env = { ...process.env, KUBERNETES_EXEC_INFO: JSON.stringify(input) };
  for (const { name, value } of spec.env ?? []) Object.assign(env, { [name]: value });
  const options = { env, maxBuffer: outputBytesMax, timeout: programTimeoutMs };
  return new Promise((resolve, reject) => {
    const child = execFile(spec.command, [...(spec.args ?? [])], options, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else if ((error as NodeJS.ErrnoException).code !== 'ENOENT') reject(new Error(stderr.trim() || error.message));
      else reject(new Error(`${spec.command} is not installed${spec.installHint ? `. ${spec.installHint}` : ''}`));
    });
    child.stdin?.on('error', () => {}); // the program may not read its input
    if (spec.interactiveMode === 'Never' || !isatty(0)) child.stdin?.end();
    else if (child.stdin) process.stdin.pipe(child.stdin);
    child.once('exit', () => child.stdin && process.stdin.unpipe(child.stdin).unref?.());
  });
}

/** `cluster` is what programs get that want `provideClusterInfo`. Calls of `token` reject with the program's error output if it fails. */
export function execCredential(spec: ExecSpec, cluster: object, clock: Clock = systemClock): CredentialSource {
  const apiVersion = spec.apiVersion ?? 'client.authentication.k8s.io/v1';
  let known: Credential | undefined;
  let asking: Promise<Credential> | undefined;
  let shown: { readonly of: Credential | undefined; readonly pem: ClientPem } | undefined;
  const ask = async (): Promise<Credential> => {
    const interactive = spec.interactiveMode !== 'Never' && isatty(0);
    const input = { interactive, ...(spec.provideClusterInfo && { cluster }) };
    try {
      const text = await run(spec, { apiVersion, kind: 'ExecCredential', spec: input });
      const { status } = JSON.parse(text) as { status?: Credential };
      if (!status?.token && !status?.clientCertificateData)
        throw new Error('it printed neither a token nor a certificate');
      return status;
    } catch (error) {
      throw new Error(`the kubeconfig's program for credentials failed: ${messageOf(error)}`, { cause: error });
    }
  };
  const hasExpired = ({ expirationTimestamp }: Credential): boolean =>
    expirationTimestamp !== undefined && Date.parse(expirationTimestamp) <= machineTimeMs(clock);
  return {
    async token() {
      if (known === undefined || hasExpired(known)) {
        asking ??= ask().finally(() => (asking = undefined));
        known = await asking;
      }
      return known.token;
    },
    pem(ca) {
      if (shown === undefined || shown.of !== known) {
        shown = { of: known, pem: { ca, cert: known?.clientCertificateData, key: known?.clientKeyData } };
      }
      return shown.pem;
    },
    forget: () => (known = undefined),
  };
}
