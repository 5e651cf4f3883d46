import { base64ToBytes } from '../../meta/base64.ts';
import { invalid, tooLong, type FieldError } from '../../meta/field-error.ts';
import { byteLength } from '../../meta/names.ts';
import { base64In, pemBlocks, type PemBlock } from '../../meta/pem.ts';
import { loadX509 } from './x509.ts';

const path = 'spec.trustBundle';
const bundleBytesMax = 1024 * 1024;

const refused = (why: string): FieldError => invalid(path, '<value omitted>', why);

async function problemOf(block: PemBlock): Promise<string | undefined> {
  const { type, body } = block;
  if (type !== 'CERTIFICATE') return `has bad block type: ${type}`;
  if (body.includes(':')) return 'has PEM block headers';
  const { X509Certificate, BasicConstraintsExtension } = await loadX509();
  try {
    const constraints = new X509Certificate(base64ToBytes(base64In(block))).getExtension(BasicConstraintsExtension);
    return constraints?.ca ? undefined : 'does not have the CA bit set';
  } catch {
    return 'does not parse as X.509';
  }
}

/** Validates a bundle: it must consist of one or more distinct CA certificates in PEM. */
export async function trustBundleErrors(bundle: string): Promise<FieldError[]> {
  if (byteLength(bundle) > bundleBytesMax) return [tooLong(path, bundleBytesMax)];
  const errors: FieldError[] = [];
  const entries = new Map<string, number[]>();
  let index = 0;
  for (const block of pemBlocks(bundle)) {
    // oxlint-disable-next-line no-await-in-loop -- errors keep the order of the blocks
    const problem = await problemOf(block);
    const content = base64In(block);
    if (problem === undefined) entries.getOrInsert(content, []).push(index);
    else errors.push(refused(`entry ${index} ${problem}`));
    index++;
  }
  if (errors.length > 0) return errors;
  if (entries.size === 0) return [refused('at least one trust anchor must be provided')];
  return [...entries.values()]
    .filter((indices) => indices.length > 1)
    .map((indices) => refused(`duplicate trust anchor (indices [${indices.join(' ')}])`));
}
