import t from 'tap';
import { ask, tokenFor } from '../testing/kubelet-port.ts';
import { startOneNode } from '../testing/one-node.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

void t.test(
  "the kubelet's port accepts bearer tokens, and requires permissions on subresources of the node",
  async (t) => {
    const node = await startOneNode(t);
    const metrics = await tokenFor(node, 'metrics', ['nodes/metrics', 'nodes/stats']);
    const configuration = await tokenFor(node, 'configuration', ['nodes/configz']);
    const codes = async (token: string): Promise<Record<string, number>> => {
      const paths = ['/metrics', '/metrics/resource', '/stats/summary', '/configz', '/pods', '/healthz'];
      const answers = await Promise.all(
        paths.map(async (path) => [path, (await ask(node, path, token)).code] as const),
      );
      return Object.fromEntries(answers);
    };
    const yes = 200;
    const no = 403;
    const seen = { '/metrics': yes, '/metrics/resource': yes, '/stats/summary': yes };
    t.strictSame(await codes(metrics), { ...seen, '/configz': no, '/pods': no, '/healthz': no });
    t.strictSame((await codes(configuration))['/configz'], yes);
    t.equal((await ask(node, '/%6detrics', metrics)).code, yes, 'the decoded path is authorized');
    t.equal((await ask(node, '/metrics/%zz', metrics)).code, 404, 'an invalid escape');
    t.equal((await ask(node, '/metrics', '')).code, 401, 'no token');
    t.equal((await ask(node, '/metrics', `${metrics}x`)).code, 401, 'an invalid token');
    t.match(await ask(node, '/pods', metrics), {
      text: 'Forbidden (user=system:serviceaccount:default:metrics, verb=get, resource=nodes, subresource(s)=[pods proxy])',
    });
    t.match(JSON.parse((await ask(node, '/configz', configuration)).text), { kubeletconfig: { maxPods: 110 } });
    t.match((await ask(node, '/metrics', metrics)).text, /^kubelet_node_name\{node="n1"\} 1$/m);
  },
);
