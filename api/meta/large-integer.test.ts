import t from 'tap';
import { parseObject } from '../codec/body.ts';
import { goJson } from './go-text.ts';
import { exactJson } from './large-integer.ts';

void t.test('objects that are not of a built-in kind round-trip exactly, including large integers', (t) => {
  for (const json of [
    '{"a":[9007199254740993,-9223372036854775808,9223372036854775807,1234567890123456]}',
    '{"a":0.1234567890123456,"b":1e+21,"c":18446744073709552000}',
    String.raw`{"a":"x:9007199254740993","b":"\":9007199254740993","c":"\\","d":9007199254740993}`,
    String.raw`{"\udc009007199254740993":"a\"\udc009007199254740993"}`,
  ]) {
    t.equal(exactJson(parseObject(json)), json);
  }
  t.end();
});

void t.test('built-in kinds round a large integer to a number within int64; embedded objects keep it exact', (t) => {
  const head = '"apiVersion":"apps/v1","kind":"ControllerRevision"';
  const { revision, data } = parseObject(`{${head},"revision":9223372036854775807,"data":{"a":9007199254740993}}`);
  t.equal(JSON.stringify(revision), '9223372036854775000');
  t.equal(exactJson(data), '{"a":9007199254740993}');
  t.end();
});

void t.test("goJson escapes like Go's encoding/json", (t) => {
  t.equal(goJson(['<\b', 'C:\\bin']), String.raw`["\u003c\b","C:\\bin"]`);
  t.end();
});
