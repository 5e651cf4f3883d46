import { X509Certificate } from 'node:crypto';
import t from 'tap';
import { dayMs } from '../../base/clock.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { findState, saveState } from '../state/layout/state.ts';
import { ensurePki } from '../state/pki/cluster-pki.ts';
import { readPair } from '../state/pki/pem-files.ts';
import { observe } from './observe.ts';
import { plan } from './plan.ts';

void t.test('each change of the tls settings causes exactly one renewal of the certificates', async (t) => {
  const dataDir = t.testdir();
  for (const [days, name] of [
    [365, 'a.test'],
    [30, 'a.test'],
    [700, 'a.test'],
    [700, ''],
  ] as const) {
    const text = `{replicas: 1, nodes: {count: 0}, tls: {certificateDays: ${days}, extraNames: [${name}]}}`;
    const layout = layoutOf({ ...parseClusterConfig(text, 'c'), dataDir });
    await ensurePki(layout, false, observe(layout, findState(dataDir)).dueCertificates);
    saveState(layout.config);
    const certificate = new X509Certificate(readPair(layout.pkiDir, 'apiserver').cert);
    t.equal(Math.round((Date.parse(certificate.validTo) - Date.now()) / dayMs), days, text);
    t.equal(certificate.checkHost('a.test') ?? '', name);
    t.strictSame(observe(layout, findState(dataDir)).dueCertificates, []);
  }
});

void t.test('changed tls settings are saved after the renewal, so that an interrupted one is repeated', (t) => {
  const dataDir = t.testdir();
  const stored = saveState({ ...parseClusterConfig('', 'c'), dataDir });
  const config = { ...parseClusterConfig('tls: {certificateDays: 30}', 'c'), dataDir };
  const { steps } = plan({ config }, observe(layoutOf(config), stored));
  t.strictSame(
    steps.slice(0, 3).map((step) => step.do),
    ['certificates', 'save', 'kubeconfig'],
  );
  t.end();
});
