import { lookupTable } from '../../../base/lookup-table.ts';
import {
  isLabelValue,
  isQualifiedName,
  nameIsDns1035Label,
  nameIsDnsLabel,
  nameIsDnsSubdomain,
} from '../../meta/names.ts';
import type { FunctionEntry, Library } from '../environment.ts';
import { matchesFormat } from '../schema-formats.ts';
import { opaqueType } from '../types.ts';
import { ArrayList, CelOpaque, CelOptional, sizeOf, type CelValue } from '../values.ts';
import { isRequestUri } from '../../meta/request-uri.ts';

const formatType = opaqueType('kubernetes.NamedFormat');

class NamedFormat extends CelOpaque {
  readonly type = formatType;
  /** validates a string; returns the error messages, or an empty list if it is valid */
  readonly check: (text: string) => readonly string[];
  /** the length of the format's regular expression, from which the CEL cost is computed */
  readonly patternLength: number;
  constructor(patternLength: number, check: (text: string) => readonly string[]) {
    super();
    this.check = check;
    this.patternLength = patternLength;
  }
  equals(other: CelOpaque): boolean {
    return other === this;
  }
}

const errorUnless = (valid: boolean, why: string): string[] => (valid ? [] : [why]);
const formats = lookupTable({
  dns1123Label: new NamedFormat(30, (text) => nameIsDnsLabel(text, false)),
  dns1123Subdomain: new NamedFormat(60, (text) => nameIsDnsSubdomain(text, false)),
  dns1035Label: new NamedFormat(30, (text) => nameIsDns1035Label(text, false)),
  qualifiedName: new NamedFormat(60, isQualifiedName),
  dns1123LabelPrefix: new NamedFormat(30, (text) => nameIsDnsLabel(text, true)),
  dns1123SubdomainPrefix: new NamedFormat(60, (text) => nameIsDnsSubdomain(text, true)),
  dns1035LabelPrefix: new NamedFormat(30, (text) => nameIsDns1035Label(text, true)),
  labelValue: new NamedFormat(40, isLabelValue),
  uri: new NamedFormat(1104, (text) =>
    errorUnless(isRequestUri(text), `parse ${JSON.stringify(text)}: invalid URI for request`),
  ),
  uuid: new NamedFormat(71, (text) => errorUnless(matchesFormat('uuid', text), 'does not match the UUID format')),
  byte: new NamedFormat(84, (text) => errorUnless(matchesFormat('byte', text), 'invalid base64')),
  date: new NamedFormat(72, (text) => errorUnless(matchesFormat('date', text), 'invalid date')),
  datetime: new NamedFormat(72, (text) => errorUnless(matchesFormat('datetime', text), 'invalid datetime')),
});

const validate = (format: CelValue, text: CelValue): CelValue => {
  const problems = (format as NamedFormat).check(text as string);
  return problems.length === 0 ? CelOptional.none : CelOptional.of(new ArrayList([...problems]));
};

const cost = ([format, text]: readonly CelValue[]): number =>
  Math.ceil((1 + sizeOf(text!)) * 0.1) * Math.ceil((format as NamedFormat).patternLength * 0.25);

const byName = (name: CelValue): CelValue => CelOptional.of(formats[name as string]);

/** `format.dns1123Label().validate(x)` returns an empty optional if x is valid, otherwise the errors. */
export const namedFormats: Library = {
  types: [formatType],
  functions: [
    ...Object.entries(formats).map(([name, format]): FunctionEntry => [
      `\`format.${name}\`(): ${formatType.name}`,
      () => format,
    ]),
    [`\`format.named\`(string): optional<${formatType.name}>`, byName],
    [`${formatType.name}.validate(string): optional<list<string>>`, validate, cost],
  ],
};
