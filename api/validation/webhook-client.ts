/** Validates how the API server calls a webhook, for admission or for conversion. */
import { invalid, required, type FieldError } from '../meta/field-error.ts';
import { isDns1035Label, isDns1123Subdomain, isPortNumber } from '../meta/names.ts';
import { isRequestUri } from '../meta/request-uri.ts';
import type { ServiceReference, WebhookClientConfig } from '../types/admissionregistration-v1.ts';
import { each, named } from './field-checks.ts';

const reviewVersions: readonly string[] = ['v1', 'v1beta1'];
const form = '; desired format: https://host[/path]';

const urlPattern =
  /^(?:([a-zA-Z][a-zA-Z0-9+.-]*):)?(?:\/\/(?:([^/?#]*)@)?([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/s;

const validateUrl = (path: string, url: string): FieldError[] => {
  const [, schemeText = '', user, host = '', , query = '', fragment = ''] = urlPattern.exec(url) ?? [];
  const scheme = schemeText.toLowerCase();
  if (scheme !== '' && !isRequestUri(url.replace(/#.*/s, ''))) {
    return [required(path, `url must be a valid URL: parse ${JSON.stringify(url)}: invalid URL${form}`)];
  }
  return [
    ...(scheme === 'https' ? [] : [invalid(path, scheme, `'https' is the only allowed URL scheme${form}`)]),
    ...(host === '' ? [invalid(path, host, `host must be specified${form}`)] : []),
    ...(user === undefined ? [] : [invalid(path, user, 'user information is not permitted in the URL')]),
    ...(fragment === '' ? [] : [invalid(path, fragment, 'fragments are not permitted in the URL')]),
    ...(query === '' ? [] : [invalid(path, query, 'query parameters are not permitted in the URL')]),
  ];
};

const validateServicePath = (path: string, urlPath: string): FieldError[] => {
  if (urlPath === '/' || urlPath === '') return [];
  if (urlPath === '//') return [invalid(path, urlPath, 'segment[0] may not be empty')];
  const steps = urlPath.slice(1).replace(/\/$/, '').split('/');
  return [
    ...(urlPath.startsWith('/') ? [] : [invalid(path, urlPath, "must start with a '/'")]),
    ...steps.flatMap((step, index) =>
      step === ''
        ? [invalid(path, urlPath, `segment[${index}] may not be empty`)]
        : isDns1123Subdomain(step).map((problem) => invalid(path, urlPath, `segment[${index}]: ${problem}`)),
    ),
  ];
};

const validateService = (
  path: string,
  { name, namespace, path: urlPath, port = 443 }: ServiceReference,
): FieldError[] => {
  const portProblems = isPortNumber(port);
  return [
    // the field paths of these two errors are swapped on purpose, to match Kubernetes
    ...(namespace ? [] : [required(`${path}.name`)]),
    ...(name ? [] : [required(`${path}.namespace`)]),
    ...(portProblems.length > 0
      ? [invalid(`${path}.port`, port, `port is not valid: ${portProblems.join(', ')}`)]
      : []),
    ...(urlPath === undefined ? [] : validateServicePath(`${path}.path`, urlPath)),
  ];
};

export const validateClientConfig = (path: string, { url, service }: WebhookClientConfig): FieldError[] => {
  if ((url === undefined) === (service === undefined)) {
    return [required(path, 'exactly one of url or service is required')];
  }
  return service === undefined ? validateUrl(`${path}.url`, url ?? '') : validateService(`${path}.service`, service);
};

export const hasKnownReviewVersion = (versions: readonly string[]): boolean =>
  versions.length === 0 || versions.some((version) => reviewVersions.includes(version));

export const validateReviewVersions = (path: string, versions: readonly string[], lenient: boolean): FieldError[] => {
  if (versions.length === 0) return [required(path, `must specify one of ${reviewVersions.join(', ')}`)];
  const seen = new Set<string>();
  const errors = each(versions, path, (version, at) => {
    if (seen.has(version)) return [invalid(at, version, 'duplicate version')];
    seen.add(version);
    return named(at, version, isDns1035Label(version));
  });
  if (!lenient && !hasKnownReviewVersion(versions)) {
    errors.push(invalid(path, versions, `must include at least one of ${reviewVersions.join(', ')}`));
  }
  return errors;
};
