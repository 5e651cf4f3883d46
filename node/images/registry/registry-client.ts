import { sleep } from '../../../base/clock.ts';
import { objectIn } from '../../../base/json-object.ts';
import { digestOf, isDigest } from '../digest.ts';
import { ImageError } from '../image-error.ts';
import { documentBytesMax } from '../manifest.ts';
import { authorizationFor, parseChallenge } from './authorization.ts';
import { userLogin } from './docker-login.ts';
import { Http, readBounded, type Answer } from './http.ts';
import type { Endpoint } from './settings.ts';

const manifestTypes = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.docker.distribution.manifest.v2+json',
].join(', ');

const attemptsMax = 4;
const challengersMax = 5;
const pauseMs = 250;
const pauseMsMax = 10_000;
const errorBytesMax = 64 * 1024;

/** Returns the registry's error message in one line. */
async function reasonIn(answer: Answer): Promise<string> {
  const text = (await readBounded(answer, errorBytesMax, 'the error').catch(() => Buffer.alloc(0))).toString();
  const { errors } = (objectIn(text) ?? {}) as { errors?: { code?: string; message?: string }[] };
  const message = errors?.[0]?.message ?? errors?.[0]?.code;
  return typeof message === 'string' && message !== '' ? `: ${message.slice(0, 200)}` : '';
}

/** Reads one repository through one endpoint (github.com/opencontainers/distribution-spec). */
export class RegistryClient {
  readonly #endpoint: Endpoint;
  readonly #repository: string;
  readonly #http: Http;
  readonly #answered: () => Promise<void>;
  #isAnswered = false;
  /** the Authorization header for each origin, because a registry may redirect to another origin */
  readonly #authorizations = new Map<string, string | undefined>();
  /** The token requests in progress, by origin. Simultaneous downloads share them. */
  readonly #renewals = new Map<string, Promise<void>>();

  /** Calls `answered` once, at the first response with a status below 500. */
  constructor(endpoint: Endpoint, repository: string, answered: () => Promise<void>) {
    this.#answered = answered;
    this.#endpoint = endpoint;
    this.#repository = repository;
    this.#http = new Http(endpoint);
  }

  close(): Promise<void> {
    return this.#http.close();
  }

  async #renew({ headers, url }: Answer): Promise<void> {
    // a registry may repeat the header, once per scheme. Bearer comes first, because it also works without credentials
    const offered = [headers['www-authenticate'] ?? []].flat();
    const ofScheme = (pattern: RegExp): string | undefined => offered.find((header) => pattern.test(header));
    const challenge = parseChallenge(ofScheme(/^bearer\b/i) ?? ofScheme(/^basic\b/i) ?? '');
    const { base, auth } = this.#endpoint;
    // the pull's credentials are only for the registry that the image names
    const own = url.origin === base.origin ? auth : (await userLogin(url.host, this.#repository))?.auth;
    this.#authorizations.set(url.origin, await authorizationFor(this.#http, challenge, this.#repository, own));
  }

  /** Gets a new token after a 401 response, unless another request has already replaced the `refused` token. */
  async #authorize(answer: Answer, refused: string | undefined): Promise<void> {
    const { origin } = answer.url;
    if (this.#authorizations.get(origin) !== refused) return;
    const renewal = this.#renewals.getOrInsertComputed(origin, () =>
      this.#renew(answer).finally(() => this.#renewals.delete(origin)),
    );
    await renewal;
  }

  /** Sends a request. After a 401 it gets a token and sends the request again, at most once per origin. */
  async #send(path: string, headers: Readonly<Record<string, string>>, method?: 'HEAD'): Promise<Answer> {
    const { base, namespace } = this.#endpoint;
    const url = new URL(`${this.#repository}/${path}`, base);
    if (namespace !== undefined) url.searchParams.set('ns', namespace);
    const challengers = new Set<string>();
    for (;;) {
      const sent = new Map(this.#authorizations);
      const answer = await this.#http.get(url, headers, sent, method);
      if (answer.statusCode < 500 && !this.#isAnswered) {
        this.#isAnswered = true;
        await this.#answered();
      }
      const { origin } = answer.url;
      if (answer.statusCode !== 401 || challengers.has(origin) || challengers.size >= challengersMax) return answer;
      challengers.add(origin);
      await answer.body.dump();
      await this.#authorize(answer, sent.get(origin));
      if (this.#authorizations.get(origin) === undefined) return answer;
    }
  }

  /** Resolves with the response if its status is below 400 or is 416 (bad range). Retries temporary errors. */
  async #get(path: string, headers: Readonly<Record<string, string>> = {}): Promise<Answer> {
    const { base } = this.#endpoint;
    for (let attempt = 1; ; attempt++) {
      const answer = await this.#send(path, headers);
      const { statusCode } = answer;
      if (statusCode < 400 || statusCode === 416) return answer;
      const reason = `${base.host}/${this.#repository}/${path}: status ${statusCode}${await reasonIn(answer)}`;
      if (statusCode === 401 || statusCode === 403) throw new ImageError('unauthorized', reason);
      if (statusCode === 404) throw new ImageError('not-found', reason);
      // a TLS server answers a plain HTTP request with 400
      if (statusCode === 400 && base.protocol === 'http:') throw new ImageError('unavailable', reason);
      if (statusCode !== 429 && statusCode < 500) throw new ImageError('invalid', reason);
      if (attempt >= attemptsMax) throw new ImageError('unavailable', reason);
      const retryAfterMs = Number(answer.headers['retry-after']) * 1000;
      await sleep(Math.min(pauseMsMax, retryAfterMs > 0 ? retryAfterMs : pauseMs * 2 ** attempt));
    }
  }

  /**
   * Gets a manifest's digest with a HEAD request, which Docker Hub does not count as a pull. Returns undefined if the
   * registry does not report the digest.
   */
  async digestOf(reference: string): Promise<string | undefined> {
    const { statusCode, headers, body } = await this.#send(`manifests/${reference}`, { accept: manifestTypes }, 'HEAD');
    await body.dump();
    const digest = isDigest(reference) ? reference : headers['docker-content-digest'];
    return statusCode === 200 && typeof digest === 'string' && isDigest(digest) ? digest : undefined;
  }

  /** Gets a manifest by its tag or digest, and verifies its content against the expected digest, if there is one. */
  async manifest(reference: string): Promise<{ bytes: Buffer; digest: string }> {
    const answer = await this.#get(`manifests/${reference}`, { accept: manifestTypes });
    const bytes = await readBounded(answer, documentBytesMax, 'the manifest');
    const digest = digestOf(bytes);
    const reported = answer.headers['docker-content-digest'];
    const wanted = isDigest(reference)
      ? reference
      : typeof reported === 'string' && isDigest(reported)
        ? reported
        : digest;
    if (digest !== wanted)
      throw new ImageError(
        'invalid',
        `${this.#endpoint.base.host} sends a manifest with digest ${digest} instead of ${wanted}`,
      );
    return { bytes, digest };
  }

  /**
   * Gets a blob, starting at the offset `from`. Registries without range requests send the whole blob with status 200.
   */
  blob(digest: string, from = 0): Promise<Answer> {
    return this.#get(`blobs/${digest}`, from > 0 ? { range: `bytes=${from}-` } : {});
  }

  async document(digest: string): Promise<Buffer> {
    const bytes = await readBounded(await this.blob(digest), documentBytesMax, 'the image config');
    if (digestOf(bytes) !== digest)
      throw new ImageError('invalid', `${this.#endpoint.base.host} returned content that does not match ${digest}`);
    return bytes;
  }
}
