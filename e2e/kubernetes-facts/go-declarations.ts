/**
 * Reads type declarations from Go source as gofmt writes it. It supports only the syntax that `types.go` uses in
 * Kubernetes' API modules:
 *
 *     // +structType=atomic                                         marker of the type
 *     type KeySelector struct {
 *         // +optional                                              marker of the field
 *         Key string `json:"key,omitempty" protobuf:"bytes,2,opt,name=key"`
 *     }
 */
export interface GoField {
  /** '' for an embedded type */
  readonly name: string;
  readonly type: string;
  /** the struct tag: json, protobuf, patchStrategy, patchMergeKey */
  readonly tags: ReadonlyMap<string, string>;
  readonly markers: readonly string[];
}

export interface GoType {
  readonly name: string;
  readonly markers: readonly string[];
  /** the underlying type, such as `string` in `type PodPhase string` */
  readonly of?: string;
  readonly fields?: readonly GoField[];
}

export interface GoFile {
  /** local name → path of the package */
  readonly imports: ReadonlyMap<string, string>;
  readonly types: readonly GoType[];
  /** typed string constants: the type's name and the value */
  readonly constants: readonly { readonly type: string; readonly value: string }[];
}

const tagPattern = /(\w+):"((?:[^"\\]|\\.)*)"/g;

/** Parses a line of a struct, such as `Key string`, `metav1.TypeMeta` or `A, B string`, and its tag. */
function fieldsOf(line: string, markers: readonly string[]): GoField[] {
  const [, code = '', tag = ''] = /^([^`]*?)\s*(?:`(.*)`)?\s*(?:\/\/.*)?$/.exec(line) ?? [];
  const tags = new Map([...tag.matchAll(tagPattern)].map(([, key = '', value = '']) => [key, value]));
  const named = /^(\w+(?:,\s*\w+)*)\s+(\S.*)$/.exec(code.trim());
  if (named === null) return [{ name: '', type: code.trim(), tags, markers }];
  const [, names = '', type = ''] = named;
  return names.split(',').map((name) => ({ name: name.trim(), type: type.trim(), tags, markers }));
}

/** Collects the markers (`+name=value`) of the comment above a line. A blank line ends the comment. */
class Comment {
  #markers: string[] = [];

  /** Consumes the line and returns true if it is a comment or blank. */
  took(line: string): boolean {
    if (line === '') this.#markers = [];
    if (line === '') return true;
    if (!line.startsWith('//')) return false;
    const marker = /^\/\/\s*\+(.*)$/.exec(line)?.[1];
    if (marker !== undefined) this.#markers.push(marker.trim());
    return true;
  }

  take(): string[] {
    const markers = this.#markers;
    this.#markers = [];
    return markers;
  }
}

export function readGoFile(source: string): GoFile {
  const lines = source.replaceAll(/\/\*[\s\S]*?\*\//g, '').split('\n');
  const imports = new Map<string, string>();
  const types: GoType[] = [];
  const constants: { type: string; value: string }[] = [];
  const comment = new Comment();
  let fields: GoField[] | undefined;
  for (const raw of lines) {
    const line = raw.trim();
    if (comment.took(line)) continue;
    const markers = comment.take();
    if (fields !== undefined) {
      if (line === '}') fields = undefined;
      else fields.push(...fieldsOf(line, markers));
      continue;
    }
    const imported = /^(?:import\s+)?(?:(\w+)\s+)?"([\w./-]+)"$/.exec(line);
    if (imported !== null)
      imports.set(imported[1] ?? (imported[2] as string).split('/').at(-1) ?? '', imported[2] ?? '');
    const constant = /^(?:const\s+)?\w+\s+(\w+)\s*=\s*"([^"]*)"/.exec(line);
    if (constant !== null) constants.push({ type: constant[1] as string, value: constant[2] as string });
    const declared = /^type\s+(\w+)\s+(?:=\s*)?(.+?)(?:\s*\/\/.*)?$/.exec(line);
    if (declared === null) continue;
    const [, name = '', of = ''] = declared;
    if (of.startsWith('interface')) continue;
    if (of === 'struct {') types.push({ name, markers, fields: (fields = []) });
    else types.push(of === 'struct{}' ? { name, markers, fields: [] } : { name, markers, of });
  }
  return { imports, types, constants };
}
