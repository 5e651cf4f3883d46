/** Actual and estimated worst-case costs of expressions. The expected numbers come from Kubernetes 1.37.2. */
import t from 'tap';
import { compile, evaluate } from '../cel.ts';
import { estimateCost } from './cost-estimate.ts';
import { kubernetesEnvironment } from '../kubernetes-environment.ts';
import { uint64Limit } from '../range.ts';
import { shapeOf, structsOf, type SchemaNode } from '../schema-shape.ts';
import { valueOf } from '../schema-values.ts';

const schema: SchemaNode = {
  type: 'object',
  properties: {
    name: {
      type: 'string',
      maxLength: 63,
    },
    text: {
      type: 'string',
    },
    count: {
      type: 'integer',
    },
    when: {
      type: 'string',
      format: 'date-time',
    },
    port: {
      'x-kubernetes-int-or-string': true,
    },
    tags: {
      type: 'array',
      maxItems: 10,
      items: {
        type: 'string',
        maxLength: 20,
      },
    },
    ports: {
      type: 'array',
      maxItems: 16,
      items: {
        type: 'object',
        properties: {
          name: {
            type: 'string',
            maxLength: 15,
          },
          number: {
            type: 'integer',
          },
        },
      },
    },
    labels: {
      type: 'object',
      maxProperties: 8,
      additionalProperties: {
        type: 'string',
        maxLength: 63,
      },
    },
  },
};

const self = {
  name: 'web-frontend',
  text: 'a somewhat longer text, of 43 characters...',
  count: 3,
  when: '2024-01-01T00:00:00Z',
  port: 80,
  tags: ['blue', 'green', 'red'],
  ports: [
    { name: 'http', number: 80 },
    { name: 'https', number: 443 },
  ],
  labels: { app: 'web', tier: 'front' },
};

const cases: readonly (readonly [expression: string, estimate: number, cost: number])[] = [
  ['self.count > 2', 3, 3],
  ['self.name == "web"', 3, 3],
  ['self.text != self.name', 30, 6],
  ['has(self.name) && self.name != ""', 3, 3],
  ['self.tags.all(tag, tag.size() > 1)', 63, 21],
  ['self.tags.exists(tag, tag == "red")', 63, 21],
  ['self.tags.exists_one(tag, tag.startsWith("re"))', 44, 12],
  ['self.ports.all(port, self.ports.exists_one(other, other.name == port.name))', 3187, 41],
  ['self.ports.map(port, port.number).sum() < 1000', 254, 34],
  ['self.ports.filter(port, has(port.name)).size() == 2', 239, 33],
  ['self.labels.all(key, self.labels[key] != "")', 59, 15],
  ['self.labels.all(key, value, key != value)', 43, 15],
  ['"app" in self.labels', 3, 3],
  ['"red" in self.tags', 12, 5],
  ['self.name in ["web", "web-frontend"]', 14, 2],
  ['self.name.matches("^[a-z-]+$")', 80, 8],
  ['self.text.contains(self.name)', 8178902, 14],
  ['self.name.replace("-", "--").size() < 100', 55, 7],
  ['self.name.split("-").size() == 2', 55, 7],
  ['self.tags.join(",").size() < 200', 85, 7],
  ['self.text.find("[0-9]+") == "43"', 629149, 13],
  ['self.name.lowerAscii() == self.name', 56, 8],
  ['(self.name + self.text).size() > 3', 314604, 12],
  ['(self.count > 1 ? self.name : self.text).endsWith("d")', 6, 5],
  ['self.tags.isSorted()', 92, 2],
  ['self.tags.distinct().size() == self.tags.size()', 218, 36],
  ['self.tags.sort() == self.tags', 226, 34],
  ['sets.contains(self.tags, ["red"])', 23, 6],
  ['self.tags.transformList(i, tag, string(i) + tag).size() == 3', uint64Limit, 53],
  ['self.labels.transformMap(key, value, value.size()).size() == 2', 75, 15],
  ['self.?name.orValue("").size() > 0', 5, 4],
  ['self.tags[?7].optMap(tag, tag.size()).orValue(0) == 0', 23, 5],
  ['type(self.port) == int ? self.port > 0 : self.port != ""', 7, 7],
  ['isQuantity(self.text)', 314575, 7],
  ['url("https://example.com/" + self.name).getHost() == "example.com"', 61, 13],
  ['cidr("10.0.0.0/8").containsIP("10.1.2.3")', 6, 3],
  ['self.when < timestamp("2025-01-01T00:00:00Z")', 4, 3],
  ['"%s has %d".format([self.name, self.count]) != ""', 15, 15],
  ['[1, 2, 3].exists(x, x == self.count)', 32, 25],
  ['{"a": self.name}.a.size() > 0', 35, 36],
  ['self.tags.sortBy(tag, tag.size())[0] == "red"', 377, 79],
  ['dyn(self.tags).size() == 3', 5, 5],
];

void t.test('costs equal those of Kubernetes', async (t) => {
  const shape = shapeOf(schema, 'self')!;
  const environment = kubernetesEnvironment.withStructs(structsOf(shape)).withVariables({ self: shape.type });
  for (const [expression, estimate, cost] of cases) {
    const program = compile(expression, environment);
    if ('error' in program) throw new Error(program.error);
    t.equal(estimateCost(program.expr, program.checked, shape), estimate, `${expression}: estimate`);
    t.equal(evaluate(program, { self: valueOf(shape, self) }).cost, cost, expression);
  }
});
