import { once } from 'node:events';
import { isatty } from 'node:tty';
import { decodeShape, type Decoded } from '../base/json-shape.ts';
import type { ClientPem } from '../base/crypto/client-pem.ts';
import { machineTimeMs, startTimer, systemClock, type Clock } from '../base/clock.ts';
import { readAtMost } from '../base/http/read-at-most.ts';
import { messageOf } from '../base/message-of.ts';
import { spawn } from '../base/system/spawn.ts';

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

const credential = {
  token: 'string',
  clientCertificateData: 'string',
  clientKeyData: 'string',
  expirationTimestamp: 'string',
} as const;
type Credential = Decoded<typeof credential>;

/** Credentials that an external program provides. */
export interface CredentialSource {
  /** returns the token, if the user has one; runs the program if the cached credentials have expired */
  token(): Promise<string | undefined>;
  /** drops the cached credentials after a 401, so that the next call runs the program again */
  forget(): void;
}

interface ProgramCredentials extends CredentialSource {
  /** returns the client certificate, if the user has one. Returns the identical object until the credentials change */
  pem(ca: string | undefined): ClientPem;
}

const outputBytesMax = 1024 * 1024;
/** The timeout is long, because a credential plugin may open a browser and wait for the user. */
const programTimeoutMs = 5 * 60_000;

/** As with kubectl, the program writes its prompts and errors to our stderr, and reads the terminal itself. */
async function run(spec: ExecSpec, input: object, isInteractive: boolean): Promise<string> {
  const { command, installHint } = spec;
  const own = Object.fromEntries((spec.env ?? []).map(({ name, value }) => [name, value]));
  const env = { ...process.env, ...own, KUBERNETES_EXEC_INFO: JSON.stringify(input) };
  const child = spawn(command, spec.args ?? [], {
    env,
    stdio: [isInteractive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
  });
  const timeoutError = new Error(`${command} did not end within ${programTimeoutMs / 60_000} minutes`);
  const late = Promise.withResolvers<never>();
  const cancel = startTimer(programTimeoutMs, () => late.reject(timeoutError));
  try {
    const tooLong = (): Error => new Error(`${command} printed more than ${outputBytesMax} bytes`);
    const ended = Promise.all([readAtMost(child.stdout, outputBytesMax, tooLong), once(child, 'exit')]);
    const [output] = await Promise.race([ended, late.promise]);
    if (child.exitCode === 0) return output.toString();
    throw new Error(`${command} ended with ${child.signalCode ?? `exit code ${child.exitCode}`}`);
  } catch (error) {
    child.kill();
    child.stdout.destroy();
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    throw new Error(`${command} is not installed${installHint ? `. ${installHint}` : ''}`, { cause: error });
  } finally {
    cancel();
  }
}

/** Parses the program's output. The error for invalid JSON does not quote the output, which may hold a secret. */
function statusIn(output: string, command: string): Credential | undefined {
  let printed: unknown;
  try {
    printed = JSON.parse(output);
  } catch {
    throw new Error(`${command} must print only an ExecCredential as JSON`);
  }
  return decodeShape(printed, { status: credential }).status;
}

/** `cluster` is passed to the program if `provideClusterInfo` is set. */
export function execCredential(spec: ExecSpec, cluster: object, clock: Clock = systemClock): ProgramCredentials {
  const apiVersion = spec.apiVersion ?? 'client.authentication.k8s.io/v1';
  let known: Credential | undefined;
  let fetching: Promise<Credential> | undefined;
  let shown: { readonly of: Credential | undefined; readonly pem: ClientPem } | undefined;
  const runProgram = async (): Promise<Credential> => {
    const interactive = spec.interactiveMode !== 'Never' && isatty(0);
    const input = { interactive, ...(spec.provideClusterInfo && { cluster }) };
    try {
      if (spec.interactiveMode === 'Always' && !interactive) throw new Error('it needs a terminal as its input');
      const text = await run(spec, { apiVersion, kind: 'ExecCredential', spec: input }, interactive);
      const status = statusIn(text, spec.command);
      if (!status?.token && !status?.clientCertificateData)
        throw new Error('it printed neither a token nor a certificate');
      return status;
    } catch (error) {
      throw new Error(`the kubeconfig's credential plugin failed: ${messageOf(error)}`, { cause: error });
    }
  };
  const hasExpired = ({ expirationTimestamp }: Credential): boolean =>
    expirationTimestamp !== undefined && Date.parse(expirationTimestamp) <= machineTimeMs(clock);
  return {
    async token() {
      if (known === undefined || hasExpired(known)) {
        fetching ??= runProgram().finally(() => (fetching = undefined));
        known = await fetching;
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
