import { age, nameOf, none } from '../../columns/cell-text.ts';
import { semanticEqual } from '../../meta/deep-equal.ts';
import { forbidden, invalid, notSupported, required, type FieldError } from '../../meta/field-error.ts';
import { keepMetadata } from '../../meta/keep-metadata.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type {
  ExemptPriorityLevelConfiguration,
  LimitedPriorityLevelConfiguration,
  LimitResponse,
  PriorityLevelConfiguration,
  PriorityLevelConfigurationSpec,
  QueuingConfiguration,
} from '../../types/flowcontrol-v1.ts';
import { kind } from '../kind.ts';
import { validateConditions } from './conditions.ts';

const queuesMax = 10_000_000;
const hashBitsMax = 60;

const roundTripAnnotation = 'flowcontrol.k8s.io/v1beta3-preserve-zero-concurrency-shares';

const inRange = (path: string, percent: number | undefined): FieldError[] =>
  percent === undefined || (percent >= 0 && percent <= 100)
    ? []
    : [invalid(path, percent, 'must be between 0 and 100, inclusive')];

const nonNegative = (path: string, value: number | undefined, why: string): FieldError[] =>
  (value ?? 0) < 0 ? [invalid(path, value, why)] : [];

function validateQueuing(queuing: QueuingConfiguration, path: string): FieldError[] {
  const { queues = 0, handSize = 0, queueLengthLimit = 0 } = queuing;
  const errors: FieldError[] = [];
  if (queueLengthLimit <= 0) errors.push(invalid(`${path}.queueLengthLimit`, queueLengthLimit, 'must be positive'));
  if (queues <= 0) errors.push(invalid(`${path}.queues`, queues, 'must be positive'));
  else if (queues > queuesMax) {
    errors.push(invalid(`${path}.queues`, queues, `must not be greater than ${queuesMax}`));
  }
  const at = `${path}.handSize`;
  const bits = Math.ceil(Math.log2(queues) * handSize);
  if (handSize <= 0) errors.push(invalid(at, handSize, 'must be positive'));
  else if (handSize > queues) errors.push(invalid(at, handSize, `should not be greater than queues (${queues})`));
  else if (bits > hashBitsMax) {
    const why =
      `required entropy bits of deckSize ${queues} and handSize ${handSize} ` +
      `should not be greater than ${hashBitsMax}`;
    errors.push(invalid(at, handSize, why));
  }
  return errors;
}

function validateResponse(response: LimitResponse | undefined, path: string): FieldError[] {
  const { type = '', queuing } = response ?? {};
  const at = `${path}.queuing`;
  if (type === 'Reject') {
    return queuing ? [forbidden(at, 'must be nil if limited.limitResponse.type is not Limited')] : [];
  }
  if (type === 'Queue') {
    if (queuing) return validateQueuing(queuing, at);
    return [required(at, 'must not be empty if limited.limitResponse.type is Limited')];
  }
  return type === '' ? [required(`${path}.type`)] : [notSupported(`${path}.type`, type, ['Queue', 'Reject'])];
}

const validateLimited = (limited: LimitedPriorityLevelConfiguration, path: string): FieldError[] => [
  ...nonNegative(
    `${path}.nominalConcurrencyShares`,
    limited.nominalConcurrencyShares,
    'must be a non-negative integer',
  ),
  ...validateResponse(limited.limitResponse, `${path}.limitResponse`),
  ...inRange(`${path}.lendablePercent`, limited.lendablePercent),
  ...nonNegative(
    `${path}.borrowingLimitPercent`,
    limited.borrowingLimitPercent,
    'if specified, must be a non-negative integer',
  ),
];

function validateLevelSpec({ metadata, spec }: PriorityLevelConfiguration): FieldError[] {
  const { type = '', limited, exempt } = spec ?? {};
  const errors: FieldError[] = [];
  if ((metadata?.name === 'exempt') !== (type === 'Exempt')) {
    errors.push(invalid('spec.type', type, "must be 'Exempt' if and only if `name` is 'exempt'"));
  }
  if (type === 'Exempt') {
    if (limited) errors.push(forbidden('spec.limited', 'must be nil if the type is not Limited'));
    if (!exempt) return errors;
    const at = 'spec.exempt.nominalConcurrencyShares';
    errors.push(
      ...nonNegative(at, exempt.nominalConcurrencyShares, 'must be a non-negative integer'),
      ...inRange('spec.exempt.lendablePercent', exempt.lendablePercent),
    );
  } else if (type === 'Limited') {
    if (exempt) errors.push(forbidden('spec.exempt', 'must be nil if the type is Limited'));
    if (limited) errors.push(...validateLimited(limited, 'spec.limited'));
    else errors.push(required('spec.limited', 'must not be empty when type is Limited'));
  } else errors.push(type === '' ? required('spec.type') : notSupported('spec.type', type, ['Exempt', 'Limited']));
  return errors;
}

/** Clients cannot change the mandatory levels, except for `spec.exempt` of the level `exempt`. */
function validateMandatory({ metadata, spec }: PriorityLevelConfiguration): FieldError[] {
  const name = metadata?.name ?? '';
  const fixed = mandatoryPriorityLevels.get(name);
  if (fixed === undefined) return [];
  const exempt = name === 'exempt';
  const own = exempt ? { ...spec, exempt: fixed.exempt } : spec;
  if (semanticEqual(own, fixed)) return [];
  const exceptionText = exempt ? " except the 'spec.exempt' field" : '';
  return [invalid('spec', spec, `spec of '${name}'${exceptionText} must equal the fixed value`)];
}

function validatePriorityLevel(level: PriorityLevelConfiguration): FieldError[] {
  const errors = validateObjectMeta(level.metadata, false, nameIsDnsSubdomain);
  if (level.metadata?.annotations?.[roundTripAnnotation] !== undefined) {
    errors.push(forbidden('metadata.annotations', `annotation '${roundTripAnnotation}' is forbidden`));
  }
  return [...errors, ...validateLevelSpec(level), ...validateMandatory(level), ...validateConditions(level.status)];
}

const mandatoryPriorityLevels: ReadonlyMap<string, PriorityLevelConfigurationSpec> = new Map([
  ['exempt', { type: 'Exempt', exempt: { nominalConcurrencyShares: 0, lendablePercent: 0 } }],
  [
    'catch-all',
    {
      type: 'Limited',
      limited: { nominalConcurrencyShares: 5, limitResponse: { type: 'Reject' }, lendablePercent: 0 },
    },
  ],
]);

function exemptDefaults(level: ExemptPriorityLevelConfiguration): void {
  level.nominalConcurrencyShares ??= 0;
  level.lendablePercent ??= 0;
}

function limitedDefaults(level: LimitedPriorityLevelConfiguration): void {
  level.nominalConcurrencyShares ??= 30;
  level.lendablePercent ??= 0;
}

function queuingDefaults(queuing: QueuingConfiguration): void {
  queuing.handSize ||= 8;
  queuing.queues ||= 64;
  queuing.queueLengthLimit ||= 50;
}

export const priorityLevelConfiguration = kind<PriorityLevelConfiguration>({
  group: 'flowcontrol.apiserver.k8s.io',
  version: 'v1',
  plural: 'prioritylevelconfigurations',
  generationOf: ['spec'],
  validate: validatePriorityLevel,
  validateUpdate: validatePriorityLevel,
  validateStatusUpdate: ({ status }) => validateConditions(status),
  partDefaults: {
    ExemptPriorityLevelConfiguration: exemptDefaults,
    LimitedPriorityLevelConfiguration: limitedDefaults,
    QueuingConfiguration: queuingDefaults,
  },
  prepareForCreate(object) {
    object.status = {};
  },
  prepareForStatusUpdate: keepMetadata,
  resetFields: { status: ['metadata', 'spec'] },
  columns: {
    cells: (object, nowMs) => {
      const limited = object.spec?.limited;
      const queuing = limited?.limitResponse?.queuing;
      return [
        nameOf(object),
        object.spec?.type ?? '',
        limited?.nominalConcurrencyShares ?? none,
        queuing?.queues ?? none,
        queuing?.handSize ?? none,
        queuing?.queueLengthLimit ?? none,
        age(object, nowMs),
      ];
    },
    texts: {
      Type: ['flowcontrol.v1.PriorityLevelConfigurationSpec', 'type'],
      NominalConcurrencyShares: ['flowcontrol.v1.LimitedPriorityLevelConfiguration', 'nominalConcurrencyShares'],
      Queues: ['flowcontrol.v1.QueuingConfiguration', 'queues'],
      HandSize: ['flowcontrol.v1.QueuingConfiguration', 'handSize'],
      QueueLengthLimit: ['flowcontrol.v1.QueuingConfiguration', 'queueLengthLimit'],
    },
  },
});
