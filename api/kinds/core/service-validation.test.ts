import t from 'tap';
import { errorText } from '../../meta/field-error.ts';
import { completeObject, errorsOfNew, gvkOf, type Json } from '../testing/complete-object.ts';
import { validateUpdate } from '../validate.ts';

const service = gvkOf('Service');

void t.test('Service validation checks ports, addresses and types', (t) => {
  const spec = (more: Json): Json =>
    completeObject(service, {
      spec: { clusterIP: '10.0.0.1', clusterIPs: ['10.0.0.1'], ports: [{ port: 80 }], ...more },
    });
  const cases: [name: string, object: Json, errors: string[]][] = [
    ['a valid Service', spec({}), []],
    ['headless without ports', spec({ clusterIP: 'None', clusterIPs: ['None'], ports: [] }), []],
    ['no ports', spec({ ports: [] }), ['spec.ports: Required value']],
    [
      'unnamed ports',
      spec({ ports: [{ port: 1 }, { port: 2 }] }),
      ['spec.ports[0].name: Required value', 'spec.ports[1].name: Required value'],
    ],
    [
      'type',
      spec({ type: 'X' }),
      ['spec.type: Unsupported value: "X": supported values: "ClusterIP", "ExternalName", "LoadBalancer", "NodePort"'],
    ],
    [
      'a nodePort on a ClusterIP Service',
      spec({ ports: [{ port: 1, nodePort: 30000 }] }),
      ["spec.ports[0].nodePort: Forbidden: may not be used when `type` is 'ClusterIP'"],
    ],
    [
      'two IPv4 cluster IPs',
      spec({ clusterIPs: ['10.0.0.1', '10.0.0.2'] }),
      ['spec.clusterIPs: Invalid value: ["10.0.0.1","10.0.0.2"]: may specify no more than one IP for each IP family'],
    ],
    [
      'traffic policy',
      spec({ externalTrafficPolicy: 'Local' }),
      ['spec.externalTrafficPolicy: Invalid value: "Local": may only be set for externally-accessible services'],
    ],
  ];
  for (const [name, subject, errors] of cases) t.strictSame(errorsOfNew(service, subject), errors, name);
  t.strictSame(
    validateUpdate(service, spec({ clusterIP: '10.0.0.9', clusterIPs: ['10.0.0.9'] }), spec({})).map(errorText),
    ['spec.clusterIPs[0]: Invalid value: ["10.0.0.9"]: may not change once set'],
  );
  t.end();
});
