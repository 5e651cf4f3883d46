/**
 * Different peer URLs can mean the same address: `http://db1:2380`, `http://10.0.0.1:2380`. Member ids are derived
 * from the URL string, so a member must use the same spelling as its cluster. Like etcd, we resolve names only
 * if the strings differ.
 */
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { addressOf } from '../../../base/net/host-port.ts';
import { type Clock, sleep } from '../../../base/clock.ts';
import { unixPathOf } from '../../../wire/grpc/unix-path.ts';
import { type EtcdMemberOptions, urlsText } from '../options/member-options.ts';

/** Resolves with an address of the host. Rejects if the name is unknown. */
export type ResolveHost = (host: string) => Promise<string>;

export const resolveBySystem: ResolveHost = async (host) => (await lookup(host)).address;

/** How long we retry lookups. With containers, for example, a name may not resolve until its member has started. */
const timeoutMs = 30_000;
const retryMs = 1000;

type PeerUrls = readonly string[];

/** The command-line options that a member checks against the cluster's member list. */
export type DescribedMembers = Pick<EtcdMemberOptions, 'name' | 'initialCluster' | 'initialAdvertisePeerUrls'>;

export class PeerAddresses {
  readonly #resolve: ResolveHost;
  readonly #clock: Clock;
  readonly #known = new Map<string, string>();
  readonly #untilMs: number;

  constructor(resolve: ResolveHost, clock: Clock) {
    this.#resolve = resolve;
    this.#clock = clock;
    this.#untilMs = clock.monotonicMs() + timeoutMs;
  }

  /** Finds the URL list in `known` that resolves to the same addresses as `urls`. Falls back to `urls`. */
  async spelledAs<Urls extends PeerUrls>(urls: Urls, known: readonly Urls[]): Promise<Urls> {
    const exact = known.find((each) => urlsText(each) === urlsText(urls));
    if (exact !== undefined) return exact;
    for (const each of known) {
      if (each.length === urls.length && (await this.#resolveUrls(each)) === (await this.#resolveUrls(urls)))
        return each;
    }
    return urls;
  }

  /** Returns the options with each list of URLs replaced by its equivalent in `known`, if there is one. */
  async described<Options extends DescribedMembers>(options: Options, known: readonly PeerUrls[]): Promise<Options> {
    const initialCluster: Record<string, PeerUrls> = {};
    for (const [name, urls] of Object.entries(options.initialCluster)) {
      initialCluster[name] = await this.spelledAs(urls, known);
    }
    return this.advertised({ ...options, initialCluster });
  }

  /** Returns the options with this member's advertised URLs replaced by `own`, if the two are equivalent. */
  async advertised<Options extends DescribedMembers>(
    options: Options,
    own: PeerUrls | undefined = options.initialCluster[options.name],
  ): Promise<Options> {
    const { initialAdvertisePeerUrls: urls } = options;
    if (own === undefined || urlsText(own) === urlsText(urls)) return options;
    return { ...options, initialAdvertisePeerUrls: await this.spelledAs(urls, [own]) };
  }

  async #resolveUrls(urls: PeerUrls): Promise<string> {
    return urlsText(await Promise.all(urls.map((url) => this.#resolveUrl(url))));
  }

  async #resolveUrl(url: string): Promise<string> {
    if (unixPathOf(url) !== undefined) return url;
    const { host, port } = addressOf(url);
    return `${new URL(url).protocol}//${isIP(host) === 0 ? await this.#addressOf(host) : host} ${port}`;
  }

  async #addressOf(host: string): Promise<string> {
    for (;;) {
      const known = this.#known.get(host);
      if (known !== undefined) return known;
      try {
        this.#known.set(host, await this.#resolve(host));
      } catch {
        if (this.#clock.monotonicMs() + retryMs > this.#untilMs) return host;
        await sleep(retryMs, this.#clock);
      }
    }
  }
}
