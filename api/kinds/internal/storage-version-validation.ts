import { invalid, type FieldError } from '../../meta/field-error.ts';
import { dns1035Label, isDns1035Label, isDns1123Subdomain, regexMessage, type NameCheck } from '../../meta/names.ts';
import { commonVersionOf } from '../../storageversion/encoding-status.ts';
import type {
  ServerStorageVersion,
  StorageVersionCondition,
  StorageVersionStatus,
} from '../../types/apiserverinternal-v1alpha1.ts';
import { dnsSubdomain, each, qualifiedName, requiredText, unique } from '../../validation/field-checks.ts';

const isEmpty = 'must be non-empty';
const versionLabel = regexMessage(
  "a DNS-1035 label, which must consist of lower case alphanumeric characters or '-', start with an alphabetic character, " +
    'and end with an alphanumeric character',
  dns1035Label,
  'my-name',
  'abc-123',
);
const notAnApiVersion = `an apiVersion is ${versionLabel} with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyVersion')`;

/** Checks a name such as `apps.deployments`. The group may contain dots; the resource may not. */
export const isStorageVersionName: NameCheck = (name) => {
  const dot = name.lastIndexOf('.');
  if (dot < 0) return ['name must be in the form of <group>.<resource>'];
  return [
    ...isDns1123Subdomain(name.slice(0, dot)).map((why) => `the group segment ${why}`),
    ...isDns1035Label(name.slice(dot + 1)).map((why) => `the resource segment ${why}`),
  ];
};

function apiVersion(path: string, value = ''): FieldError[] {
  const parts = value.split('/');
  if (parts.length > 2) return [invalid(path, value, notAnApiVersion)];
  const version = parts.pop() ?? '';
  const group = parts.flatMap((text) => (text === '' ? [isEmpty] : isDns1123Subdomain(text)));
  const errors = [
    ...group.map((why) => `group part: ${why}`),
    ...(version === '' ? [isEmpty] : isDns1035Label(version)).map((why) => `version part: ${why}`),
  ];
  return errors.length === 0 ? [] : [invalid(path, value, errors.join(','))];
}

function validateReport(report: ServerStorageVersion, path: string): FieldError[] {
  const { apiServerID: id = '', encodingVersion = '', decodableVersions, servedVersions } = report;
  const decodable = decodableVersions ?? [];
  const lacksOwn = `decodableVersions must include encodingVersion ${encodingVersion}`;
  return [
    ...dnsSubdomain(`${path}.apiServerID`, id),
    ...apiVersion(`${path}.encodingVersion`, encodingVersion),
    ...each(decodable, `${path}.decodableVersions`, (version, at) => apiVersion(at, version)),
    ...(decodable.includes(encodingVersion)
      ? []
      : [invalid(`${path}.decodableVersions`, decodableVersions ?? null, lacksOwn)]),
    ...each(servedVersions, `${path}.servedVersions`, (version, at) => {
      const why = `individual served version : ${version} must be included in decodableVersions : [${decodable.join(' ')}]`;
      return [...apiVersion(at, version), ...(decodable.includes(version) ? [] : [invalid(at, version, why)])];
    }),
  ];
}

function validateCommonVersion({ storageVersions, commonEncodingVersion: stated }: StorageVersionStatus): FieldError[] {
  const actual = commonVersionOf(storageVersions);
  if (actual === stated) return [];
  const path = 'status.commonEncodingVersion';
  if (actual === undefined) {
    const why =
      'should be nil if servers do not agree on the same encoding version, or if there is no server reporting the ' +
      'supported versions yet';
    return [invalid(path, stated, why)];
  }
  if (stated === undefined) return [invalid(path, null, `the common encoding version is ${actual}`)];
  return [invalid(path, stated, `the actual common encoding version is ${actual}`)];
}

/** As in kube-apiserver, errors have the path `status[0]`, not `status.conditions[0]`. */
function validateConditions(conditions: readonly StorageVersionCondition[] = []): FieldError[] {
  const lastIndexes = new Map<string, number>();
  return each(conditions, 'status', ({ type, status, reason, message }, at, index) => {
    const earlier = lastIndexes.get(type) ?? -1;
    lastIndexes.set(type, index);
    const twice = `the type of the condition is not unique, it also appears in conditions[${earlier}]`;
    return [
      ...(earlier < 0 ? [] : [invalid(`${at}.type`, type, twice)]),
      ...qualifiedName(`${at}.type`, type),
      ...qualifiedName(`${at}.status`, status),
      ...requiredText(`${at}.reason`, reason),
      ...requiredText(`${at}.message`, message),
    ];
  });
}

export function validateReports(status: StorageVersionStatus = {}): FieldError[] {
  const seen = new Set<string>();
  return [
    ...each(status.storageVersions, 'status.storageVersions', (report, at) => [
      ...unique(seen, `${at}.apiServerID`, report.apiServerID ?? ''),
      ...validateReport(report, at),
    ]),
    ...validateCommonVersion(status),
    ...validateConditions(status.conditions),
  ];
}
