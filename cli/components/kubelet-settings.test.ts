import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { FlagValues } from '../flags/flags.ts';
import { kubeletFlags } from './component-flags.ts';
import { kubeletSettings } from './kubelet-settings.ts';

void t.test('kubeletSettings warns that a certificate file turns off serverTLSBootstrap', (t) => {
  const warnings: string[] = [];
  for (const file of ['', '/a.crt']) {
    const given = new Map(Object.entries({ 'rotate-server-certificates': true, 'tls-cert-file': file }));
    kubeletSettings(new FlagValues(kubeletFlags, given), { ...silentLog, warn: (_, text) => warnings.push(text) });
  }
  t.strictSame(warnings, ['serverTLSBootstrap has no effect with tlsCertFile']);
  t.end();
});
