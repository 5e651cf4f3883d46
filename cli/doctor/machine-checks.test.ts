import t from 'tap';
import { checkKubectlVersion, checkMemory, checkNativeModules, checkProxy } from './machine-checks.ts';
import { checkLoopback } from '../../cluster/plan/start/loopback.ts';

void t.test('checkNativeModules explains how to build a module that does not load', async (t) => {
  t.hasStrict(await checkNativeModules(), { state: 'ok' });
  const fails = (): Promise<never> => Promise.reject(new Error('No native build was found for platform=linux'));
  t.match(await checkNativeModules({ 'classic-level': fails }), {
    state: /^fault$/,
    mend: /npm ci && npm rebuild/,
  });
});

void t.test('the checks report machine limits that are too low', async (t) => {
  t.match(checkMemory(6, 100 * 1024 * 1024), {
    state: /^warning$/,
    text: /100 MiB free, but 6 processes need about 900 MiB/,
  });
  t.hasStrict(checkMemory(0, 1), { state: 'ok' });
  t.hasStrict(await checkLoopback(), { state: 'ok' });
});

void t.test('checkProxy warns if clients would use a proxy for 127.0.0.1, and hides passwords', (t) => {
  const proxy = 'http://me:secret@proxy:3128';
  t.hasStrict(checkProxy({}), { state: 'ok' });
  t.hasStrict(checkProxy({ HTTPS_PROXY: proxy, NO_PROXY: 'localhost, 127.0.0.1' }), { state: 'ok' });
  const found = checkProxy({ https_proxy: proxy, no_proxy: 'example.com,localhost' });
  t.match(found, { state: /^warning$/, mend: 'export NO_PROXY=example.com,localhost,127.0.0.1 no_proxy=' });
  t.notMatch(JSON.stringify(found), 'secret');
  const both = checkProxy({ https_proxy: proxy, no_proxy: 'corp', NO_PROXY: 'lab,127.0.0.1' });
  t.match(both, { state: /^warning$/, mend: 'no_proxy=corp,lab,127.0.0.1,localhost' });
  t.end();
});

void t.test('checkKubectlVersion warns if kubectl is too old or too new for this Kubernetes version', (t) => {
  const output = (version: string): string => `{"clientVersion": {\n    "gitVersion": "${version}"}}`;
  t.hasStrict(checkKubectlVersion(output('v1.36.1')), { state: 'ok', text: 'kubectl 1.36.1' });
  t.match(checkKubectlVersion(output('v1.20.0')), { state: /^warning$/, text: /17 minor versions older/ });
  t.match(checkKubectlVersion(output('v1.41.0')), { state: /^warning$/, text: /4 minor versions newer/ });
  t.hasStrict(checkKubectlVersion('no'), { state: 'warning' });
  t.end();
});
