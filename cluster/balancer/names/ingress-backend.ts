import type { HTTPIngressPath, Ingress, IngressBackend, IngressRule } from '../../../api/types/networking-v1.ts';
import { withoutTrailingSlashes } from '../../../base/http/trailing-slashes.ts';
import { keyOf } from '../../../client/types.ts';

/**
 * Ranks how well a rule's host matches: 2 for an exact match, 1 for a wildcard, 0 for a rule without a host.
 * Undefined if it does not match.
 */
function hostRank({ host = '' }: Pick<IngressRule, 'host'>, wanted: string): number | undefined {
  const name = host.toLowerCase();
  if (name === '') return 0;
  if (name === wanted) return 2;
  // the wildcard matches exactly one DNS label
  return name.startsWith('*.') && wanted.slice(wanted.indexOf('.')) === name.slice(1) ? 1 : undefined;
}

/** True if the path matches. `/foo` is a prefix of `/foo/bar`, but not of `/foobar`. */
function matchesPath({ path = '/', pathType }: HTTPIngressPath, wanted: string): boolean {
  if (pathType === 'Exact') return wanted === path;
  const prefix = withoutTrailingSlashes(path);
  return wanted === prefix || wanted.startsWith(`${prefix}/`);
}

interface Candidate {
  readonly ingress: Ingress;
  readonly backend: IngressBackend;
  /** compared element by element from the left; the greatest rank wins */
  readonly rank: readonly number[];
}

const byRank = (a: Candidate, b: Candidate): number => {
  const index = a.rank.findIndex((value, i) => value !== b.rank[i]);
  return index === -1 ? 0 : (b.rank[index] ?? 0) - (a.rank[index] ?? 0);
};

/** True if a rule of the Ingress names this host. */
export const namesHost = ({ spec }: Ingress, host: string): boolean =>
  spec?.rules?.some((rule) => (hostRank(rule, host) ?? 0) > 0) === true;

/** True if the Ingress wants TLS for this host. A `tls` entry without hosts applies to every host. */
export const hasTls = ({ spec }: Ingress, wanted: string): boolean =>
  spec?.tls?.some(({ hosts }) =>
    (hosts?.length ? hosts : ['']).some((host) => hostRank({ host }, wanted) !== undefined),
  ) === true;

/** If Ingresses compete, the oldest wins. Their names break ties. */
export function oldestFirst(ingresses: readonly Ingress[]): Ingress[] {
  const age = (ingress: Ingress): string => `${ingress.metadata?.creationTimestamp} ${keyOf(ingress)}`;
  return ingresses.toSorted((a, b) => (age(a) < age(b) ? -1 : 1));
}

/** Picks the backend for a request by Kubernetes' Ingress matching rules. `path` must not include the query string. */
export function ingressBackend(
  ingresses: readonly Ingress[],
  host: string,
  path: string,
): Pick<Candidate, 'ingress' | 'backend'> | undefined {
  const candidates = oldestFirst(ingresses).flatMap((ingress): Candidate[] => {
    const { rules = [], defaultBackend } = ingress.spec ?? {};
    const ofRules = rules.flatMap((rule) => {
      const rank = hostRank(rule, host);
      if (rank === undefined) return [];
      const paths = (rule.http?.paths ?? []).filter((each) => matchesPath(each, path));
      return paths.map(({ path: own = '/', pathType, backend }) => {
        const isExact = pathType === 'Exact' ? 1 : 0;
        return { ingress, backend, rank: [rank, isExact, withoutTrailingSlashes(own).length] };
      });
    });
    return defaultBackend ? [...ofRules, { ingress, backend: defaultBackend, rank: [-1] }] : ofRules;
  });
  return candidates.toSorted(byRank)[0];
}
