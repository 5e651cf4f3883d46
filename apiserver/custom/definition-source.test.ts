import t from 'tap';
import { silentLog } from '../../base/log.ts';
import type { CustomResourceDefinition } from '../../api/types/apiextensions-v1.ts';
import type { Storage } from '../storage/storage.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { CachedObject } from '../storage/cached-object.ts';
import { cronTabs } from '../testing/custom-definitions.ts';
import { DefinitionSource } from './definition-source.ts';
import { nameConverter } from './stored-form.ts';

void t.test('the compiled kinds of a CRD are reused until its spec changes', (t) => {
  let stored: CachedObject[] = [];
  const cache = { changes: 0, range: () => stored };
  const source = new DefinitionSource({
    storage: { prefix: '', store: { cache } } as unknown as Storage,
    converterOf: () => nameConverter,
    onChange: () => {},
    log: silentLog,
  });
  let revision = 0;
  const change = (make: (definition: CustomResourceDefinition) => void): ReturnType<DefinitionSource['entries']> => {
    const definition = cronTabs() as unknown as CustomResourceDefinition;
    definition.status = {
      acceptedNames: definition.spec.names,
      conditions: [{ type: 'NamesAccepted', status: 'True' }],
    };
    make(definition);
    stored = [new CachedObject('crontabs', definition as unknown as KubeObject, ++revision, '0')];
    return source.entries();
  };
  const kindIn = ({ entries }: ReturnType<typeof change>): unknown => entries[0]?.custom?.kind;
  const first = change(() => {});
  t.ok(kindIn(first));
  const established = change(({ status }) => status?.conditions?.push({ type: 'Established', status: 'True' }));
  t.equal(kindIn(established), kindIn(first));
  t.equal(established.discovered.length, 1, 'the new status takes effect in discovery');
  const renamed = change(({ spec }) => (spec.names.shortNames = ['cron']));
  t.not(kindIn(renamed), kindIn(established));
  t.end();
});
