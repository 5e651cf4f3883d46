import t from 'tap';
import { controllerNames } from './controller-manager.ts';
import { chosenControllers } from './controller-names.ts';

void t.test('chosenControllers reads the list as kube-controller-manager does', (t) => {
  const chosen = (...list: string[]): string[] => chosenControllers(list, controllerNames);
  const usual = controllerNames.filter((name) => name !== 'selinux-warning-controller');
  t.strictSame(chosen('*'), usual);
  t.strictSame(chosen('*', 'selinux-warning-controller'), controllerNames, 'off by default, on if named');
  t.strictSame(chosen('deployment-controller'), ['deployment-controller']);
  t.strictSame(chosen('*', 'bootstrapsigner', 'tokencleaner'), usual, 'the list that kubeadm writes');
  t.notOk(chosen('*', '-cronjob').includes('cronjob-controller'));
  t.throws(() => chosen('nonsense'), { name: 'UserError', message: /^"nonsense" is not in the list of known/ });
  t.throws(() => chosen('service-lb'), { message: /, service-lb-controller/ });
  t.end();
});
