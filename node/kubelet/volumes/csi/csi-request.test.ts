import t from 'tap';
import type { Pod } from '../../../../api/types/core-v1.ts';
import type { CSIDriverSpec } from '../../../../api/types/storage-v1.ts';
import type { PodSources } from '../../sources/pod-sources.ts';
import { accessMode, nodeCapability } from './csi-proto.ts';
import { capabilityOf, takesGroup, podContext } from './csi-request.ts';

const pod: Pod = { metadata: { name: 'p', namespace: 'ns', uid: 'u' }, spec: { containers: [] } };
const payload = Buffer.from(JSON.stringify({ exp: 1_800_000_000 })).toString('base64url');
const sources = {
  token: (_namespace, account, { audience }) => Promise.resolve(`${account}-${audience}.${payload}.x`),
} as Partial<PodSources> as PodSources;

void t.test('a driver gets a token per audience in volumeContext, or in secrets if it asks for that', async (t) => {
  const contextFor = (spec: CSIDriverSpec) => podContext(pod, { spec }, sources, true);
  const tokenRequests = [{ audience: 'vault' }];
  const token = { vault: { token: `default-vault.${payload}.x`, expirationTimestamp: '2027-01-15T08:00:00Z' } };
  const expected = { 'csi.storage.k8s.io/serviceAccount.tokens': JSON.stringify(token) };
  t.strictSame(await contextFor({ tokenRequests }), { volumeContext: expected, secrets: {} });
  const secretly = await contextFor({ tokenRequests, serviceAccountTokenInSecrets: true, podInfoOnMount: true });
  t.strictSame(secretly.secrets, expected);
  t.hasStrict(secretly.volumeContext, { 'csi.storage.k8s.io/pod.name': 'p', 'csi.storage.k8s.io/ephemeral': 'true' });
});

void t.test('capabilityOf uses the newer access modes and volumeMountGroup only if the driver supports them', (t) => {
  const wanted = {
    name: 'v',
    source: { driver: 'd', volumeHandle: 'h' },
    isBlock: false,
    readonly: false,
    mountFlags: [],
  };
  const all = new Set<number>([nodeCapability.singleNodeMultiWriter, nodeCapability.volumeMountGroup]);
  const cases: [string, ReadonlySet<number>, number, string][] = [
    ['ReadWriteOnce', new Set(), accessMode.singleNodeWriter, ''],
    ['ReadWriteOncePod', new Set(), accessMode.singleNodeWriter, ''],
    ['ReadWriteOnce', all, accessMode.singleNodeMultiWriter, '7'],
    ['ReadWriteOncePod', all, accessMode.singleNodeSingleWriter, '7'],
    ['ReadWriteMany', all, accessMode.multiNodeMultiWriter, '7'],
  ];
  for (const [mode, capabilities, expected, volumeMountGroup] of cases) {
    const asked = capabilityOf({ ...wanted, modes: [mode] }, capabilities, 7);
    t.match(asked, { accessMode: { mode: expected }, mount: { volumeMountGroup } }, `${mode}, ${capabilities.size}`);
  }
  t.strictSame(capabilityOf({ ...wanted, modes: ['ReadWriteOnce'], isBlock: true }, all, 7).block, {});
  t.end();
});

void t.test('a volume takes the fsGroup if any of its access modes has one writer', (t) => {
  const source = { driver: 'd', volumeHandle: 'h', fsType: 'ext4' };
  const wanted = { name: 'v', source, isBlock: false, readonly: false, mountFlags: [] };
  t.equal(takesGroup(undefined, { ...wanted, modes: ['ReadOnlyMany', 'ReadWriteOnce'] }), true);
  t.equal(takesGroup(undefined, { ...wanted, modes: ['ReadOnlyMany', 'ReadWriteMany'] }), false);
  t.end();
});
