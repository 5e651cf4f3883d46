import { stripVTControlCharacters } from 'node:util';
import t from 'tap';
import { parseClusterConfig } from '../../cluster/state/config/cluster-config.ts';
import { logsLines } from './greeting.ts';

const endpoint = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://a' };
const cases: Record<string, [yaml: string, environment: NodeJS.ProcessEnv, isBalancerNew: boolean, said: RegExp]> = {
  'no settings': ['', {}, true, /^$/],
  'an endpoint in the environment': ['', endpoint, true, /^Logs go to http:\/\/a\/v1\/logs$/],
  'OTEL_ endpoint, balancer already up': ['', endpoint, false, /^The cluster keeps its original OTEL_ variables/],
  'endpoint in cluster.yaml, balancer already up': ['otlp: {endpoint: "http://a"}', {}, false, /^$/],
  'log kinds without an endpoint': ['otlp: {logs: [audit]}', {}, true, /^Logs are not sent: .* --otlp-endpoint/],
  'a header with a colon': [
    '',
    { ...endpoint, OTEL_EXPORTER_OTLP_HEADERS: 'a=b,api-key: secret' },
    true,
    /logs\nOTEL_EXPORTER_OTLP_HEADERS has an entry that is not name=value; that entry is ignored$/,
  ],
  'a header with a colon and a padded value': [
    '',
    { ...endpoint, OTEL_EXPORTER_OTLP_HEADERS: 'Authorization: Basic YQ==' },
    true,
    /logs\nOTEL_EXPORTER_OTLP_HEADERS has an entry that is not name=value; that entry is ignored$/,
  ],
  'a header with a newline': ['otlp: {endpoint: "http://a", headers: [a=b%0A]}', {}, true, /otlp.headers has an entry/],
  'a password': [
    'otlp: {endpoint: "http://me:p@ss@a:1"}',
    {},
    true,
    /^Logs go to http:\/\/me:\(hidden\)@a:1\/v1\/logs$/,
  ],
  'a password in an invalid URL': ['', { OTEL_EXPORTER_OTLP_ENDPOINT: 'me:secret@a' }, true, / me:\(hidden\)@a\//],
  'an unknown compression': ['', { ...endpoint, OTEL_EXPORTER_OTLP_COMPRESSION: 'zstd' }, true, /not zstd/],
};

void t.test('logsLines shows the OTLP endpoint only when the balancer starts, and warns of ignored settings', (t) => {
  for (const [name, [yaml, environment, isBalancerNew, said]] of Object.entries(cases)) {
    const lines = logsLines(parseClusterConfig(yaml, 'c').otlp, environment, isBalancerNew);
    t.match(stripVTControlCharacters(lines.join('\n')), said, name);
  }
  t.end();
});
