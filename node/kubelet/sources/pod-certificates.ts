import { webcrypto } from 'node:crypto';
import { loadX509 } from '../../../api/kinds/certificates/x509.ts';
import { base64In, pemBlocks, pemText } from '../../../api/meta/pem.ts';
import { parseTime } from '../../../api/meta/time.ts';
import type { PodCertificateRequest } from '../../../api/types/certificates-v1.ts';
import type { Pod, PodCertificateProjection } from '../../../api/types/core-v1.ts';
import { machineTimeMs, sleep, type Clock } from '../../../base/clock.ts';
import { nodes, podCertificateRequests, serviceAccounts } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import { MissingSourceError } from './missing-source.ts';

/** A pod's private key and the certificates for it, in PEM. */
export interface PodCredentials {
  readonly key: string;
  readonly chain: string;
}

/** The maximum number of cached certificates. A node's pods are expected to mount fewer than this. */
const certificatesMax = 1_024;
/** how long a mount waits for the signer, and how often it polls */
const timeoutMs = 8_000;
const pauseMs = 250;
/** If a PodCertificateRequest is missing from the API server's list and is this old, we assume it was deleted. */
const abandonedMs = 10 * 60_000;

const algorithms: Readonly<Record<string, { readonly name: string; readonly hash?: string }>> = {
  RSA3072: { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' },
  RSA4096: { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' },
  ECDSAP256: { name: 'ECDSA', hash: 'SHA-256' },
  ECDSAP384: { name: 'ECDSA', hash: 'SHA-384' },
  ECDSAP521: { name: 'ECDSA', hash: 'SHA-512' },
  ED25519: { name: 'Ed25519' },
};

interface NewKey {
  /** PKCS#8 in PEM */
  readonly key: string;
  /** an otherwise empty CSR signed with the key, in base64 */
  readonly stub: string;
}

async function newKey(keyType: string): Promise<NewKey> {
  const algorithm = algorithms[keyType];
  if (algorithm === undefined) throw new MissingSourceError(`unknown key type "${keyType}"`);
  const { Pkcs10CertificateRequestGenerator } = await loadX509();
  const size = Number(/\d+$/.exec(keyType)?.[0]);
  const parameters = {
    ...algorithm,
    ...(algorithm.name === 'ECDSA' && { namedCurve: `P-${size}` }),
    ...(algorithm.name.startsWith('RSA') && { modulusLength: size, publicExponent: new Uint8Array([1, 0, 1]) }),
  };
  const keys = (await webcrypto.subtle.generateKey(parameters, true, ['sign', 'verify'])) as webcrypto.CryptoKeyPair;
  const request = await Pkcs10CertificateRequestGenerator.create({ keys, signingAlgorithm: algorithm }, webcrypto);
  const pkcs8 = await webcrypto.subtle.exportKey('pkcs8', keys.privateKey);
  return {
    key: pemText('PRIVATE KEY', Buffer.from(pkcs8).toString('base64')),
    stub: Buffer.from(request.rawData).toString('base64'),
  };
}

interface PendingRequest {
  readonly name: string;
  readonly key: string;
  readonly askedMs: number;
}
interface Kept {
  /** the pod's current certificate; undefined until the first one is issued */
  readonly current?: PodCredentials & { readonly refreshAtMs: number };
  /** the pending request */
  readonly asked?: PendingRequest;
}

/** Keeps only the PEM blocks, because signers may write other text between them. */
const cleanChain = (chain: string): string =>
  [...pemBlocks(chain)].map((block) => pemText(block.type, base64In(block))).join('');

/** Requests certificates for pods, and renews them before they expire. After a restart, it requests new ones. */
export class PodCertificates {
  readonly #client: KubeClient;
  readonly #clock: Clock;
  readonly #kept = new Map<string, Kept>();

  constructor(client: KubeClient, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  /**
   * Returns the key and certificate for one of the pod's certificate sources, which `place` identifies in the cache.
   * Throws MissingSourceError until a certificate is issued.
   */
  async get(pod: Pod, place: string, source: PodCertificateProjection): Promise<PodCredentials> {
    const id = `${pod.metadata?.uid}/${place}`;
    const { current, asked }: Kept = this.#kept.get(id) ?? {};
    const now = machineTimeMs(this.#clock);
    if (current !== undefined && now < current.refreshAtMs) return current;
    const open = asked ?? (await this.#request(pod, source));
    this.#keep(id, { current, asked: open });
    // a pod that already has a certificate does not wait for the renewed one
    const request = await this.#awaitOutcome(pod, open, current === undefined ? timeoutMs : 0);
    const outcome = request?.status?.conditions?.find(({ type }) => ['Issued', 'Denied', 'Failed'].includes(type));
    if (outcome?.type === 'Issued') return this.#accept(id, open, request?.status ?? {});
    if (outcome !== undefined) {
      const what = outcome.type === 'Denied' ? 'denied' : 'failed';
      const { reason, message } = outcome;
      throw new MissingSourceError(
        `PodCertificateRequest was permanently ${what}: reason="${reason}" message="${message}"`,
      );
    }
    if (request === undefined && this.#clock.monotonicMs() - open.askedMs > abandonedMs) this.#keep(id, { current });
    if (current !== undefined) return current;
    throw new MissingSourceError('credential bundle is not issued yet');
  }

  #accept(id: string, { key }: PendingRequest, status: NonNullable<PodCertificateRequest['status']>): PodCredentials {
    const refreshAtMs = parseTime(status.beginRefreshAt ?? '').seconds * 1000;
    const current = { key, chain: cleanChain(status.certificateChain ?? ''), refreshAtMs };
    this.#keep(id, { current });
    return current;
  }

  #keep(id: string, kept: Kept): void {
    this.#kept.delete(id);
    const [oldest] = this.#kept.keys();
    if (this.#kept.size >= certificatesMax && oldest !== undefined) this.#kept.delete(oldest);
    this.#kept.set(id, kept);
  }

  async #request(pod: Pod, source: PodCertificateProjection): Promise<PendingRequest> {
    const { name: podName = '', namespace = '', uid: podUID = '' } = pod.metadata ?? {};
    const { nodeName = '', serviceAccountName = 'default' } = pod.spec ?? {};
    const [account, node, { key, stub }] = await Promise.all([
      this.#client.resource(serviceAccounts).get(serviceAccountName, namespace),
      this.#client.resource(nodes).get(nodeName),
      newKey(source.keyType ?? ''),
    ]);
    const made = await this.#client.resource<PodCertificateRequest>(podCertificateRequests).create(
      {
        metadata: {
          generateName: 'req-',
          ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: podName, uid: podUID }],
        },
        spec: {
          signerName: source.signerName ?? '',
          podName,
          podUID,
          serviceAccountName,
          serviceAccountUID: account.metadata?.uid ?? '',
          nodeName,
          nodeUID: node.metadata?.uid ?? '',
          ...(source.maxExpirationSeconds !== undefined && { maxExpirationSeconds: source.maxExpirationSeconds }),
          ...(source.userAnnotations && { unverifiedUserAnnotations: source.userAnnotations }),
          stubPKCS10Request: stub,
        },
      },
      namespace,
    );
    return { name: made.metadata?.name ?? '', key, askedMs: this.#clock.monotonicMs() };
  }

  /** Polls the request until it has an outcome or `waitMs` has passed. Returns undefined if the request is gone. */
  async #awaitOutcome(pod: Pod, { name }: PendingRequest, waitMs: number): Promise<PodCertificateRequest | undefined> {
    const endMs = this.#clock.monotonicMs() + waitMs;
    for (;;) {
      // select by node name, because a kubelet is not allowed to list the requests of other nodes
      const { items } = await this.#client.resource<PodCertificateRequest>(podCertificateRequests).list({
        namespace: pod.metadata?.namespace,
        fieldSelector: `spec.nodeName=${pod.spec?.nodeName},metadata.name=${name}`,
      });
      const [request] = items;
      if (request?.status?.conditions?.length || this.#clock.monotonicMs() >= endMs) return request;
      await sleep(pauseMs, this.#clock);
    }
  }
}
