/**
 * Converts our proto sources to the descriptors that gRPC reflection serves: one FileDescriptorProto per package, named
 * after the package (`etcdserverpb.proto`).
 */
import protobuf from 'protobufjs';
import descriptor from 'protobufjs/ext/descriptor.js';

export interface ProtoFile {
  readonly name: string;
  /** the files that declare the types that this file uses */
  readonly dependencies: readonly string[];
  /** a FileDescriptorProto */
  readonly bytes: Uint8Array;
}

export interface ProtoFiles {
  /** full names, sorted */
  readonly services: readonly string[];
  byName(name: string): ProtoFile | undefined;
  /** the file that declares `symbol`, the full name of a service, method, message, field, enum or enum value */
  declaring(symbol: string): ProtoFile | undefined;
}

/** matches our option on 64-bit fields. We strip the option, because it means nothing to other programs */
const ourOptions = / \[jstype = JS_NUMBER\]/g;

interface MessageDescriptor {
  name: string;
  field: { name: string; typeName: string }[];
  nestedType: MessageDescriptor[];
  options: { mapEntry?: boolean } | null;
}
interface FileDescriptor {
  name: string;
  package: string;
  dependency: string[];
  messageType: MessageDescriptor[];
}

/** Renames map entry types as protobuf requires, because clients check the name: `key_values` → `KeyValuesEntry`. */
function nameMapEntries(message: MessageDescriptor): void {
  for (const nested of message.nestedType) {
    nameMapEntries(nested);
    if (nested.options?.mapEntry !== true) continue;
    const field = message.field.find(({ typeName }) => typeName === nested.name);
    if (field === undefined) continue;
    const camel = field.name.replace(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase());
    nested.name = field.typeName = `${camel}Entry`;
  }
}

const fileOf = (packageName: string): string => `${packageName}.proto`;
const fullNameOf = (object: protobuf.ReflectionObject): string => object.fullName.slice(1);

/** Returns the full name of the protobuf package that contains the object. */
function packageOf(object: protobuf.ReflectionObject): string {
  let found: protobuf.ReflectionObject | null = object;
  while (found instanceof protobuf.Type || found instanceof protobuf.Enum || found instanceof protobuf.Service) {
    found = found.parent;
  }
  return found === null ? '' : fullNameOf(found);
}

/** Collects the declared symbols with their packages, and the dependencies of each package. */
class Declarations {
  readonly packageBySymbol = new Map<string, string>();
  readonly usedBy = new Map<string, Set<string>>();
  readonly services: string[] = [];

  visit(namespace: protobuf.NamespaceBase): void {
    for (const object of namespace.nestedArray) {
      this.#declare(object);
      if (object instanceof protobuf.Type) {
        for (const field of object.fieldsArray) this.#member(object, field, [field.resolve().resolvedType]);
      } else if (object instanceof protobuf.Enum) {
        // in protobuf, an enum's values belong to the scope that encloses the enum
        const scope = fullNameOf(namespace);
        for (const name of Object.keys(object.values)) this.packageBySymbol.set(`${scope}.${name}`, packageOf(object));
      } else if (object instanceof protobuf.Service) {
        this.services.push(fullNameOf(object));
        for (const method of object.methodsArray) {
          method.resolve();
          this.#member(object, method, [method.resolvedRequestType, method.resolvedResponseType]);
        }
      }
      if (object instanceof protobuf.Namespace) this.visit(object);
    }
  }

  #declare(object: protobuf.ReflectionObject): void {
    const isPackage = packageOf(object) === fullNameOf(object);
    if (!isPackage) this.packageBySymbol.set(fullNameOf(object), packageOf(object));
  }

  #member(
    owner: protobuf.NamespaceBase,
    { name }: { name: string },
    types: readonly (protobuf.ReflectionObject | null)[],
  ): void {
    const from = packageOf(owner);
    this.packageBySymbol.set(`${fullNameOf(owner)}.${name}`, from);
    const used = this.usedBy.getOrInsertComputed(from, () => new Set());
    for (const type of types) if (type !== null && packageOf(type) !== from) used.add(packageOf(type));
  }
}

export function describeProtos(texts: readonly string[]): ProtoFiles {
  const root = new protobuf.Root();
  for (const text of texts) protobuf.parse(text.replace(ourOptions, ''), root, { keepCase: true });
  root.resolveAll();
  const declared = new Declarations();
  declared.visit(root);
  const { file: descriptors } = root.toDescriptor('proto3') as unknown as { file: FileDescriptor[] };
  const files = new Map<string, ProtoFile>();
  for (const found of descriptors) {
    for (const message of found.messageType) nameMapEntries(message);
    found.name = fileOf(found.package);
    found.dependency = [...(declared.usedBy.get(found.package) ?? [])].map(fileOf).sort();
    const bytes = descriptor.FileDescriptorProto.encode(found).finish();
    files.set(found.name, { name: found.name, dependencies: found.dependency, bytes });
  }
  return {
    services: declared.services.sort(),
    byName: (name) => files.get(name),
    declaring: (symbol) => files.get(fileOf(declared.packageBySymbol.get(symbol) ?? '')),
  };
}
