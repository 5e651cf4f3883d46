import t from 'tap';
import { compileExpression, environmentOf } from '../../../api/cel/admission-environment.ts';
import { boolType } from '../../../api/cel/types.ts';
import { validateVariables } from '../../../api/kinds/admissionregistration/policy-validation.ts';
import { compileVariables } from './policy-subject.ts';

const variables = Object.entries({
  size: "quantity('1Gi')",
  sizes: "{'a': [quantity('1Gi')]}",
  team: 'object.metadata.?labels.team',
  user: 'request.userInfo',
  name: 'variables.user.username',
  mixed: '[variables.size, object.x]',
  count: '1',
}).map(([name, expression]) => ({ name, expression }));

const accepted = {
  'with the types that Kubernetes gives variables': [
    "variables.team == 'x'",
    '[variables.sizes.a[0], object.x] == variables.mixed',
    '[variables.name, object.x] != []',
  ],
  'with their exact types': [
    "[variables.name, 'x'] != []",
    "[variables.size, quantity('1')] != []",
    "variables.team.optMap(team, team == 'x').orValue(false)",
  ],
};

void t.test('an expression compiles with either the erased or the exact types of its variables', async (t) => {
  const validated = validateVariables(variables, false, 'spec.variables');
  t.strictSame(validated.errors, []);
  for (const { types } of [validated, compileVariables(variables, false)]) {
    const env = environmentOf({ params: false, authorizer: true, variables: types });
    const errorOf = (expression: string): string => compileExpression(expression, env, [boolType]).error;
    for (const [how, expressions] of Object.entries(accepted)) {
      for (const expression of expressions) t.equal(errorOf(expression), '', `${how}: ${expression}`);
    }
    t.match(errorOf("variables.count == 'x'"), /applied to '\(int, string\)'/);
    t.match(errorOf('variables.sizes.a == 1'), /applied to '\(list\(dyn\), int\)'/);
  }
});
