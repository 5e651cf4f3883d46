import protobuf from 'protobufjs';
import t from 'tap';
import { approvalCondition } from '../../api/crd/approval.ts';
import { pathMatches } from '../../apiserver/request/request-info.ts';
import { cpuMs } from '../../base/testing/effort.ts';
import { messageFromJson } from '../../wire/proto/from-json.ts';

const run = (character: string): string => character.repeat(200_000);

void t.test('parsers handle a long run of one character in linear time', (t) => {
  const message = protobuf.parse('syntax = "proto3"; message M { bytes key = 1; }').root.lookupType('M');
  const annotations = { 'api-approved.kubernetes.io': `https://${run('a')} b` };
  const definition = { metadata: { annotations }, spec: { group: 'a.k8s.io' } };
  const cases = {
    'base64 in JSON': () => t.throws(() => messageFromJson(message, `{"key":"${run('=')}a"}`), /bytes/),
    'the approval of a CRD': () => t.equal(approvalCondition(definition as never)?.status, 'False'),
    'an RBAC non-resource URL': () => t.equal(pathMatches(`${run('*')}a*`, '/a'), false),
  };
  for (const [name, work] of Object.entries(cases)) t.ok(cpuMs(work) < 3000, name);
  t.end();
});
