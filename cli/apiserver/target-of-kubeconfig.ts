import { requestUrl } from '../../apiserver/egress/request-path.ts';
import type { WebhookTarget } from '../../apiserver/egress/webhook-client.ts';
import { systemClock } from '../../base/clock.ts';
import { checkCertificates } from '../../base/crypto/check-certificates.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import { identityHeaders } from '../../client/identity-headers.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';

/** Returns the server URL and credentials in a kubeconfig. On failure, throws a UserError that names the flag. */
export function targetOfKubeconfig(flag: string, path: string): WebhookTarget {
  return withErrorPrefix(`--${flag}`, () => {
    const config = loadKubeconfig(path);
    const { servers, ca, cert, key, tlsServerName, insecureSkipTlsVerify, proxyUrl } = config;
    if (proxyUrl !== undefined)
      throw new Error(`${path}: proxy-url is not supported for a server that Kuorum itself calls`);
    if (ca && !insecureSkipTlsVerify) withErrorPrefix(`${path}: certificate-authority`, () => checkCertificates(ca));
    return {
      url: requestUrl(servers[0] ?? ''),
      identity: identityHeaders(config, systemClock),
      ...(ca !== undefined && { ca }),
      ...(cert !== undefined && { cert }),
      ...(key !== undefined && { key }),
      ...(tlsServerName !== undefined && { serverName: tlsServerName }),
      ...(insecureSkipTlsVerify !== undefined && { insecure: insecureSkipTlsVerify }),
    };
  });
}
