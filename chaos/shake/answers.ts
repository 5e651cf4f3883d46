/** Canned answers to the operator's calls into pods, because simulated pods run no programs. */
import { YamlValue } from '../scenario/yaml-value.ts';
import { globPattern } from './judge/ignored.ts';

interface Answer {
  /** the answer applies from this step on */
  readonly fromStep: number;
  readonly pod: RegExp;
}

export interface ExecAnswer extends Answer {
  /** the answer applies if the command line contains this string */
  readonly command: string;
  readonly stdout: string;
  readonly stderr: string;
  readonly exitCode: number;
}

export interface PortAnswer extends Answer {
  readonly port: number;
  readonly method: string | undefined;
  readonly path: RegExp;
  readonly status: number;
  readonly body: string;
}

export interface Answers {
  readonly exec: readonly ExecAnswer[];
  readonly ports: readonly PortAnswer[];
}

const methods = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE'];

const globOf = (value: YamlValue | undefined): RegExp => new RegExp(`^${globPattern(value?.text() ?? '*')}$`);

const outputOf = (value: YamlValue | undefined): string => value?.rawText().replace(/[^\n]$/, '$&\n') ?? '';

function execAnswerOf(item: YamlValue, fromStep: number): ExecAnswer {
  const { pod, command, stdout, stderr, exitCode } = item.fields(['pod', 'command', 'stdout', 'stderr', 'exitCode']);
  return {
    fromStep,
    pod: globOf(pod),
    command: command?.text() ?? '',
    stdout: outputOf(stdout),
    stderr: outputOf(stderr),
    exitCode: exitCode === undefined ? 0 : exitCode.wholeNumber(0, 255),
  };
}

function portAnswerOf(item: YamlValue, fromStep: number): PortAnswer {
  const { pod, port, method, path, status, body } = item.fields(['pod', 'port', 'method', 'path', 'status', 'body']);
  if (path !== undefined && !/^[/*][^?]*$/.test(path.text())) path.refuse('must begin with / or *, and have no query');
  return {
    fromStep,
    pod: globOf(pod),
    port: (port ?? item.refuse('needs a port')).wholeNumber(1, 65_535),
    method: method?.oneOf(methods),
    path: globOf(path),
    status: status === undefined ? 200 : status.wholeNumber(200, 599),
    body: body?.rawText().trim() ?? '',
  };
}

/**
 * Parses a file's answers and puts them before the `earlier` ones. The first match wins, so the file takes precedence.
 * Errors name file and line.
 */
export function withAnswers(earlier: Answers, text: string, file: string, fromStep: number): Answers {
  const { exec, ports } = YamlValue.parse(text, file, 'a file of answers').fields(['exec', 'ports']);
  return {
    exec: [...(exec?.list('an answer') ?? []).map((item) => execAnswerOf(item, fromStep)), ...earlier.exec],
    ports: [...(ports?.list('an answer') ?? []).map((item) => portAnswerOf(item, fromStep)), ...earlier.ports],
  };
}

export const answerToExec = ({ exec }: Answers, step: number, pod: string, command: string): ExecAnswer | undefined =>
  exec.find((one) => one.fromStep <= step && one.pod.test(pod) && command.includes(one.command));

export interface PortRequest {
  /** the name of the pod, or of the Service that the operator calls */
  readonly pod: string;
  readonly port: number;
  readonly method: string;
  readonly path: string;
}

export const answerToRequest = ({ ports }: Answers, step: number, asked: PortRequest): PortAnswer | undefined =>
  ports.find(
    ({ fromStep, pod, port, method = asked.method, path }) =>
      fromStep <= step &&
      port === asked.port &&
      method === asked.method &&
      pod.test(asked.pod) &&
      path.test(asked.path),
  );
