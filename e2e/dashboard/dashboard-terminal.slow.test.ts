import t from 'tap';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { testRuntime } from '../../node/runtime/testing/runtime.ts';
import { openDashboard, openPage, startBrowser } from '../testing/browser.ts';
import { startOneNode } from '../testing/one-node.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(300_000); // busy machines are slow

const skip = skipUnlessInstalled('chromium') || (ociMissing() ?? false);

void t.test('the dashboard opens a terminal in a container', { skip, timeout: 300_000 }, async (t) => {
  if (!hasOwnNetwork) {
    await inOwnNetwork(t);
    return;
  }
  const { endpoint } = await testRuntime(t, 'current');
  const node = await startOneNode(t, endpoint);
  const image = 'kuorum.test/images:busybox';
  const command = ['sh', '-c', 'echo started; sleep 1000'];
  await node.run('box', { containers: [{ name: 'c', image, imagePullPolicy: 'Never', command }] });
  await node.untilPhase('box', 'Running');
  const dashboard = await openDashboard(t, node.kubeconfig);
  const { page, faults } = await openPage(await startBrowser(t), dashboard.newLink());
  await page.evaluate("location.hash = '#/object/pods/default/box?tab=terminal'");
  await page.locator('.xterm-screen').waitFor();
  await page.keyboard.type('echo $((6 * 7)) is the answer\n');
  await page.locator('.screen', { hasText: '42 is the answer' }).waitFor();
  t.pass('the shell answers');
  await page.keyboard.type('exit\n');
  await page.getByText('The shell has ended').waitFor();
  await page.evaluate("location.hash = '#/object/pods/default/box?tab=logs'");
  await page.locator('.lines', { hasText: 'started' }).waitFor();
  t.strictSame(faults, [], 'the browser reports no errors');
});
