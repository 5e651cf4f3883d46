import { request as httpRequest } from 'node:http';
import t from 'tap';
import { gatewayCases, malformedCases, type GatewayCase } from '../testing/cases/gateway-cases.ts';
import { startMember } from '../../testing/etcd-process.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly text: string;
}
const comparedHeaders = [
  'content-type', 'allow', 'x-content-type-options', 'www-authenticate', 'access-control-allow-origin',
  'access-control-allow-methods', 'access-control-allow-headers', 'grpc-metadata-content-type',
]; // prettier-ignore

function ask(port: number, { path, body, method = 'POST', headers = {}, lines }: GatewayCase): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const request = httpRequest({ host: '127.0.0.1', port, path, method, headers, agent: false }, (response) => {
      let text = '';
      const done = (): void => {
        const found = comparedHeaders.map((name) => [name, response.headers[name]] as const);
        resolve({
          status: response.statusCode ?? 0,
          headers: Object.fromEntries(found) as Record<string, string | undefined>,
          // drop any extra lines that arrived in the same chunk
          text: lines === undefined ? text : text.split('\n').slice(0, lines).join('\n'),
        });
        request.destroy();
      };
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => {
        text += chunk;
        if (lines !== undefined && text.split('\n').length > lines) done();
      });
      response.on('end', done);
      response.on('error', reject);
    });
    request.on('error', reject);
    request.setTimeout(120_000, () => request.destroy(new Error(`no answer to ${path}`)));
    request.end(body === undefined || typeof body === 'string' ? body : JSON.stringify(body));
  });
}

const different =
  'cluster_id member_id raft_term leader raftIndex raftAppliedIndex dbSize dbSizeInUse hash token TTL version storageVersion'.split(
    ' ',
  );

/**
 * Parses one JSON value per line, without the fields that differ between clusters.
 * Text that is not JSON stays unchanged.
 */
function comparable(text: string): unknown {
  const scrub = (name: string, value: unknown): unknown =>
    (different.includes(name) && typeof value !== 'object') || name === 'peerURLs' || name === 'clientURLs'
      ? '#'
      : value;
  const member = (name: string, value: unknown): unknown =>
    name === 'members' ? (value as object[]).map((found) => ({ ...found, ID: '#' })) : scrub(name, value);
  // Go's protojson randomly puts non-breaking spaces in its errors, to keep clients from relying on the exact text.
  // When a request times out, the message depends on whether etcd's gateway or its gRPC server notices first.
  return text
    .replaceAll('\u00a0', ' ')
    .replaceAll('stream terminated by RST_STREAM with error code: CANCEL', 'context deadline exceeded')
    .split('\n')
    .map((line) => {
      try {
        return JSON.parse(line, member) as unknown;
      } catch {
        return line;
      }
    });
}

/** Sends all requests in order, and returns their answers in the same order. */
async function askAll(port: number, cases: readonly GatewayCase[]): Promise<Answer[]> {
  const answers: Answer[] = [];
  let token = '';
  for (const one of cases) {
    const headers = { ...one.headers, ...(one.token === 'send' ? { authorization: token } : {}) };
    const answer = await ask(port, { ...one, headers });
    if (one.token === 'keep') ({ token } = JSON.parse(answer.text) as { token: string });
    answers.push(answer);
  }
  return answers;
}

const shown = ({ path, body, method = 'POST', headers = {} }: GatewayCase): string =>
  `${method} ${path} ${(typeof body === 'string' ? body : (JSON.stringify(body) ?? '')).slice(0, 200)} ${JSON.stringify(headers)}`;

for (const release of ['etcd-3.7', 'etcd-3.6']) {
  void t.test(
    `answers of the JSON gateway are those of ${release}`,
    { skip: skipUnlessInstalled(release) },
    async (t) => {
      const { port: ours } = await startMember(t);
      const { port: theirs } = await startMember(t, { program: findPeer(release)! });
      const cases = [...gatewayCases, ...malformedCases];
      const [mine, etcds] = await Promise.all([askAll(ours, cases), askAll(theirs, cases)]);
      for (const [i, one] of cases.entries()) {
        const show = ({ status, headers, text }: Answer) => ({
          status,
          headers,
          lines: comparable(one.isWordedByGo ? text.replace(/"message":".+"/, '"message":"#"') : text),
        });
        t.strictSame(show(mine[i]!), show(etcds[i]!), shown(one));
      }
    },
  );
}

void t.test(
  'the JSON gateway answers like etcd 3.4, for the requests that 3.4 supports',
  { skip: skipUnlessInstalled('etcd') },
  async (t) => {
    const { port: ours } = await startMember(t);
    const { port: theirs } = await startMember(t, { program: findPeer('etcd')! });
    const cases = gatewayCases.filter((one) => one.since === undefined);
    const [mine, etcds] = await Promise.all([askAll(ours, cases), askAll(theirs, cases)]);
    for (const [i, one] of cases.entries()) {
      // For errors, compare only the code: etcd 3.4 adds a field, and returns 405 for some requests.
      // A timeout has the code 4 if etcd's gateway notices it first, and 2 if etcd's gRPC server does.
      const code = (text: string): unknown =>
        text.includes('context deadline exceeded') ? '4' : /"code":(\d+)/.exec(text)?.[1];
      const show = ({ status, text }: Answer) =>
        status === 200 ? { status, lines: comparable(text) } : { refused: true, code: code(text) };
      t.strictSame(show(mine[i]!), show(etcds[i]!), shown(one));
    }
  },
);
