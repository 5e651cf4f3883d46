/** Parses and validates the query of pods/log (PodLogOptions) like kube-apiserver. */
import { forbidden, invalid, type FieldError } from '../../api/meta/field-error.ts';
import { newBadRequest, newInvalid } from '../../api/meta/status.ts';
import { formatMicroTime, parseTime } from '../../api/meta/time.ts';
import { messageOf } from '../../base/message-of.ts';
import { integerOf } from '../endpoints/request-options.ts';
import { isTrue } from '../request/request-info.ts';

export interface LogQuery {
  readonly container: string;
  readonly insecureSkipTlsVerifyBackend: boolean;
  /** the query for the kubelet */
  readonly params: URLSearchParams;
}

function wholeNumber(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name);
  return text === null ? undefined : integerOf(text);
}

function timeOf(query: URLSearchParams): string | undefined {
  const text = query.get('sinceTime');
  if (text === null || text === '') return undefined;
  try {
    return formatMicroTime(parseTime(text));
  } catch (error) {
    throw newBadRequest(messageOf(error));
  }
}

/** Throws 400 for values that cannot be parsed, and 422 for values that fail validation. */
export function logQueryOf(query: URLSearchParams, podName: string): LogQuery {
  const tailLines = wholeNumber(query, 'tailLines');
  const limitBytes = wholeNumber(query, 'limitBytes');
  const sinceSeconds = wholeNumber(query, 'sinceSeconds');
  const sinceTime = timeOf(query);
  const errors: FieldError[] = [];
  if (tailLines !== undefined && tailLines < 0) {
    errors.push(invalid('tailLines', tailLines, 'must be greater than or equal to 0'));
  }
  if (limitBytes !== undefined && limitBytes < 1) {
    errors.push(invalid('limitBytes', limitBytes, 'must be greater than 0'));
  }
  if (sinceSeconds !== undefined && sinceTime !== undefined) {
    errors.push(forbidden('', 'at most one of `sinceTime` or `sinceSeconds` may be specified'));
  } else if (sinceSeconds !== undefined && sinceSeconds < 1) {
    errors.push(invalid('sinceSeconds', sinceSeconds, 'must be greater than 0'));
  }
  // Kubernetes allows `stream` only with a feature gate that is off by default
  if (query.get('stream') !== null) errors.push(forbidden('stream', 'may not be specified'));
  if (errors.length > 0) throw newInvalid({ group: '', kind: 'PodLogOptions' }, podName, errors);
  const params = new URLSearchParams();
  for (const name of ['follow', 'previous', 'timestamps']) if (isTrue(query.get(name))) params.set(name, 'true');
  for (const [name, value] of Object.entries({ sinceSeconds, sinceTime, tailLines, limitBytes })) {
    if (value !== undefined) params.set(name, String(value));
  }
  return {
    container: query.get('container') ?? '',
    insecureSkipTlsVerifyBackend: isTrue(query.get('insecureSkipTLSVerifyBackend')),
    params,
  };
}
