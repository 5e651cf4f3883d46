/** Generates a kind's rules and their test. Usage: node tools/new-kind.ts node.k8s.io/v1 RuntimeClass */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { resourceForKind, type ResourceInfo } from '../api/schema/resources.ts';
import { parseGroupVersion, structOf, type SchemaField } from '../api/schema/schema.ts';
import { writeGenerated } from './kind-index.ts';
import { constantOf, recordPathOf, typesPathOf } from './kind-names.ts';

interface Field {
  /** for example `handler` or `spec.attacher` */
  readonly path: string;
  readonly field: SchemaField;
}

/** The fields of an object, and those of its spec and status. */
function fieldsOf({ typeName }: ResourceInfo): Field[] {
  return [...structOf(typeName).fields.values()].flatMap((field): Field[] => {
    const { name, node } = field;
    if (node.kind !== 'struct' || (name !== 'spec' && name !== 'status')) return [{ path: name, field }];
    return [...structOf(node.name).fields.values()].map((inner) => ({ path: `${name}.${inner.name}`, field: inner }));
  });
}

/** Returns the paths of the string fields that clients must set. */
const requiredStrings = (fields: readonly Field[]): string[] =>
  fields
    .filter(({ path, field: { node, fact } }) => {
      const mayBeAbsent = fact.optional || fact.omitempty || fact.pointer || fact.default !== undefined;
      return node.kind === 'string' && !mayBeAbsent && !path.startsWith('status.');
    })
    .map(({ path }) => path);

const valueOf = (path: string): string => `object.${path.replace('.', '?.')}`;
const plainName = (name: string): string => name.toLowerCase().replaceAll(/[^a-z]/g, '');

/**
 * Returns a cell expression for each column.
 * Returns undefined if some column has no field of the same name; the cells must then be written by hand.
 */
function cellsOf(
  { columns }: ResourceInfo,
  fields: readonly Field[],
  required: readonly string[],
): string[] | undefined {
  const cells = columns.map(({ name }) => {
    if (name === 'Name') return 'nameOf(object)';
    if (name === 'Age') return 'age(object, nowMs)';
    const found = fields.find(({ field }) => plainName(field.name) === plainName(name));
    const empty = { string: "''", int32: '0', int64: '0', bool: 'false' }[found?.field.node.kind as 'string'];
    if (found === undefined || empty === undefined) return undefined;
    return required.includes(found.path) && !found.path.includes('.')
      ? valueOf(found.path)
      : `${valueOf(found.path)} ?? ${empty}`;
  });
  return cells.length > 0 && cells.every((cell) => cell !== undefined) ? cells : undefined;
}

function recordText(info: ResourceInfo): string {
  const { group, version, resource, kind, namespaced } = info;
  const fields = fieldsOf(info);
  const required = requiredStrings(fields);
  const cells = cellsOf(info, fields, required);
  const cellTexts = ['age', 'nameOf'].filter((text) => cells?.some((cell) => cell.startsWith(text)));
  const checks = required.map((path) => `...requiredText('${path}', ${valueOf(path)}),`);
  const rules = [
    ...(fields.some(({ path }) => path.startsWith('spec.')) ? ["generationOf: ['spec'],"] : []),
    ...(required.length === 0
      ? []
      : [
          `validate: (object) => [...validateObjectMeta(object.metadata, ${namespaced}, nameIsDnsSubdomain), ${checks.join(' ')}],`,
          `validateUpdate: (object) => [${checks.join(' ')}],`,
        ]),
    ...(info.subresources.some(({ name }) => name === 'status')
      ? ['prepareForCreate(object) { delete object.status; },']
      : []),
    ...(cells === undefined ? [] : [`columns: { cells: (object, nowMs) => [${cells.join(', ')}] },`]),
  ];
  const validates = required.length > 0;
  return [
    ...(cells === undefined ? [] : [`import { ${cellTexts.join(', ')} } from '../../columns/cell-text.ts';`]),
    ...(validates
      ? [
          "import { nameIsDnsSubdomain } from '../../meta/names.ts';",
          "import { validateObjectMeta } from '../../meta/object-meta.ts';",
        ]
      : []),
    `import type { ${kind} } from '../../${typesPathOf(info).replace('api/', '')}';`,
    ...(validates ? ["import { requiredText } from '../../validation/field-checks.ts';"] : []),
    "import { kind } from '../kind.ts';",
    '',
    `export const ${constantOf(kind)} = kind<${kind}>({`,
    `  group: '${group}',`,
    `  version: '${version}',`,
    `  plural: '${resource}',`,
    ...rules,
    '});',
    '',
  ].join('\n');
}

/** Returns source code for the smallest object that the server accepts, such as `{ metadata, handler: 'example' }`. */
function exampleText(required: readonly string[]): string {
  const example: Record<string, unknown> = {};
  for (const path of required) {
    const [first = '', second] = path.split('.');
    if (second === undefined) example[first] = 'example';
    else example[first] = { ...(example[first] as object | undefined), [second]: 'example' };
  }
  const fields = JSON.stringify(example).slice(1, -1);
  return `{ metadata${fields === '' ? '' : `, ${fields}`} }`;
}

const testServer = '../../../testing/api-server.ts';

function testText(info: ResourceInfo): string {
  const { group, version, resource, kind, namespaced } = info;
  const root = group === '' ? `/api/${version}` : `/apis/${group}/${version}`;
  const required = requiredStrings(fieldsOf(info));
  const refusals = required.map((path) => `  t.match(refused.json['message'], '${path}: Required value');`);
  return `import t from 'tap';
import { startTestServer } from '${testServer}';

const path = '${root}${namespaced ? '/namespaces/default' : ''}/${resource}';
const metadata = { name: 'example' };

void t.test('${kind} objects are created, listed, changed and deleted', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
${
  refusals.length === 0
    ? ''
    : `  const refused = await admin.request('POST', path, { body: { metadata } });
  t.equal(refused.status, 422, refused.text);
${refusals.join('\n')}
`
}  const created = await admin.request('POST', path, { body: ${exampleText(required)} });
  t.equal(created.status, 201, created.text);
  const labels = { team: 'a' };
  const contentType = 'application/merge-patch+json';
  const changed = await admin.request('PATCH', \`\${path}/example\`, { body: { metadata: { labels } }, contentType });
  t.strictSame(changed.json.metadata?.labels, labels, changed.text);
  const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io';
  const table = await admin.request('GET', path, { headers: { accept } });
  t.match(table.json, { rows: [{ cells: ['example'] }] });
  t.equal((await admin.request('DELETE', \`\${path}/example\`)).status, 200);
  t.equal((await admin.request('GET', \`\${path}/example\`)).status, 404);
});
`;
}

/**
 * Writes the files, and returns their paths. Throws if the type table lacks the kind, or if the kind already has a
 * record.
 */
export function addKind(apiVersion: string, kind: string, root = '.'): string[] {
  const { group, version } = parseGroupVersion(apiVersion);
  const info = resourceForKind(group, version, kind);
  if (info === undefined) {
    throw new Error(`the type table has no ${kind} in ${apiVersion}; update it first: node tools/generate-api.ts`);
  }
  if (!info.verbs.includes('get')) {
    throw new Error(
      `${kind} objects are not stored, so this kind needs its own request handler, not only a file of rules`,
    );
  }
  const path = recordPathOf(info);
  const files = new Map([
    [`${path}.ts`, recordText(info)],
    [`${path}.test.ts`, testText(info)],
  ]);
  if (existsSync(join(root, `${path}.ts`))) throw new Error(`${path}.ts exists`);
  mkdirSync(join(root, dirname(path)), { recursive: true });
  for (const [file, text] of files) writeFileSync(join(root, file), text);
  writeGenerated(root);
  return [...files.keys()];
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  const [apiVersion, kind] = process.argv.slice(2);
  if (apiVersion === undefined || kind === undefined) {
    console.error('usage: node tools/new-kind.ts GROUP/VERSION KIND');
    process.exitCode = 2;
  } else {
    try {
      const files = addKind(apiVersion, kind);
      execFileSync('npx', ['oxfmt', ...files]);
      console.log(`${files.join('\n')}\nThe API server serves ${kind} now. To test it: npm run one ${files[1]}`);
    } catch (error) {
      console.error((error as Error).message);
      process.exitCode = 1;
    }
  }
}
