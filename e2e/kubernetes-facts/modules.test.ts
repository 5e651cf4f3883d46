import t from 'tap';
import { ownTypes } from './modules.ts';

const object = (fields: object): { kind: 'object'; fields: never } => ({ kind: 'object', fields: fields as never });
const name = (version: string, kind: string): string => `io.k8s.api.bakery.${version}.${kind}`;

void t.test('ownTypes keeps a beta type only if it, or a type that it refers to, differs from the v1 type', (t) => {
  const types = (version: string, layer: object): Record<string, { kind: 'object'; fields: never }> => ({
    [name(version, 'Cake')]: object({ layers: { type: `[]${name(version, 'Layer')}` } }),
    [name(version, 'Layer')]: object({ ...layer, taste: { type: name(version, 'Taste') } }),
    [name(version, 'Taste')]: object({ sweet: { type: 'bool' } }),
  });
  const own = ownTypes(types('v1beta1', { thick: { type: 'bool' } }), types('v1', {}));
  t.strictSame(own, {
    [name('v1beta1', 'Cake')]: object({ layers: { type: `[]${name('v1beta1', 'Layer')}` } }),
    [name('v1beta1', 'Layer')]: object({ thick: { type: 'bool' }, taste: { type: name('v1', 'Taste') } }),
  });
  t.end();
});
