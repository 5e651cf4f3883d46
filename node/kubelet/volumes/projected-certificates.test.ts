import t from 'tap';
import { pemText } from '../../../api/meta/pem.ts';
import type { ClusterTrustBundle } from '../../../api/types/certificates-v1.ts';
import type { PodSources } from '../sources/pod-sources.ts';
import { credentialFiles, trustAnchorsOf, trustBundleText } from './projected-certificates.ts';

const anchor = (text: string): string => pemText('CERTIFICATE', Buffer.from(text).toString('base64'));
const bundle = (name: string, labels: Record<string, string>, ...anchors: string[]): ClusterTrustBundle => ({
  metadata: { name, labels },
  spec: { signerName: 'example.com/s', trustBundle: anchors.map(anchor).join('# a comment\n') },
});
const bundles = [bundle('a', { live: 'yes' }, 'one', 'two'), bundle('b', {}, 'two', 'three')];
const sources = {
  trustBundles: ({ name }: { name?: string }) =>
    Promise.resolve(bundles.filter(({ metadata }) => name === undefined || metadata?.name === name)),
} as Partial<PodSources> as PodSources;
const anchorsIn = (text: string): string[] => ['one', 'two', 'three'].filter((word) => text.includes(anchor(word)));

void t.test('trustAnchorsOf drops duplicate certificates and the text between certificates', (t) => {
  const text = trustAnchorsOf(bundles);
  t.equal(text.length, (anchor('one') + anchor('two') + anchor('three')).length);
  t.strictSame(anchorsIn(text), ['one', 'two', 'three']);
  t.end();
});

void t.test('trustBundleText selects by name, or by signer and labels', async (t) => {
  const selected = async (source: object): Promise<string[]> =>
    anchorsIn(await trustBundleText(sources, { path: 'p', ...source }));
  const signerName = 'example.com/s';
  t.strictSame(await selected({ name: 'a' }), ['one', 'two']);
  t.strictSame(
    await selected({ signerName, labelSelector: {} }),
    ['one', 'two', 'three'],
    'an empty selector selects all',
  );
  t.strictSame(await selected({ signerName, labelSelector: { matchLabels: { live: 'yes' } } }), ['one', 'two']);
  t.strictSame(await selected({ signerName, optional: true }), [], 'without a labelSelector, no bundle is selected');
  await t.rejects(selected({ signerName }), /matched zero ClusterTrustBundles/);
  t.strictSame(await selected({ name: 'c', optional: true }), []);
  await t.rejects(selected({ name: 'c' }), /clustertrustbundle "c" not found/);
});

void t.test('credentialFiles puts the key before the certificates in a credential bundle', (t) => {
  const files = credentialFiles(
    { credentialBundlePath: 'both', keyPath: 'key' },
    { key: 'K', chain: 'C' },
    { mode: 0o600 },
  );
  t.strictSame(
    [...files].map(([path, { data, mode }]) => [path, data.toString(), mode]),
    [
      ['both', 'KC', 0o600],
      ['key', 'K', 0o600],
    ],
  );
  t.end();
});
