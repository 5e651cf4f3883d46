import t from 'tap';
import { parseClusterConfig } from '../../state/config/cluster-config.ts';
import { exportSettingsOf } from './export-settings.ts';
import { silentLog } from '../../../base/log.ts';
import { layoutOf } from '../../state/layout/layout.ts';
import { requestInfo } from '../../../apiserver/testing/fake-context.ts';
import { auditToFile } from './audit-log.ts';

const settingsOf = (yaml: string, environment: Record<string, string>) =>
  exportSettingsOf(parseClusterConfig(yaml, 'c').otlp, environment);

const own = 'otlp: {endpoint: "http://collector:4318/"}';

void t.test('the standard OpenTelemetry environment variables configure the export', (t) => {
  const all = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://a:4318' };
  t.equal(settingsOf('', {}), undefined);
  t.hasStrict(settingsOf('', all), {
    url: 'http://a:4318/v1/logs',
    encoding: 'protobuf',
    isGzipped: true,
    timeoutMs: 10_000,
  });
  t.equal(settingsOf('', { ...all, OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: 'http://b/in' })?.url, 'http://b/in');
  t.equal(settingsOf('', { ...all, OTEL_LOGS_EXPORTER: 'none' }), undefined);
  t.equal(settingsOf('', { ...all, OTEL_SDK_DISABLED: 'true' }), undefined);
  const others = {
    OTEL_EXPORTER_OTLP_HEADERS: 'api-key=a%20b, tenant=1',
    OTEL_EXPORTER_OTLP_TIMEOUT: '500',
    OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc',
    OTEL_EXPORTER_OTLP_LOGS_PROTOCOL: 'http/json',
    OTEL_EXPORTER_OTLP_COMPRESSION: 'none',
    OTEL_RESOURCE_ATTRIBUTES: 'deployment.environment.name=ci',
  };
  t.hasStrict(settingsOf('', { ...all, ...others }), {
    headers: { 'api-key': 'a b', tenant: '1' },
    timeoutMs: 500,
    encoding: 'json',
    isGzipped: false,
    attributes: { 'deployment.environment.name': 'ci' },
  });
  t.throws(() => settingsOf('', { ...all, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' }), {
    message: /http\/protobuf or http\/json/,
  });
  t.end();
});

void t.test('cluster.yaml overrides the environment', (t) => {
  const environment = { OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: 'http://a', OTEL_LOGS_EXPORTER: 'none' };
  t.equal(settingsOf(own, environment)?.url, 'http://collector:4318/v1/logs');
  t.strictSame(settingsOf('otlp: {endpoint: "http://a", logs: [audit, containers]}', {})?.kinds, [
    'containers',
    'audit',
  ]);
  t.end();
});

void t.test('the URL has /v1/logs once, whether or not the endpoint ends in it', (t) => {
  for (const end of ['', '/', '/v1/logs', '/v1/logs/']) {
    const endpoint = `http://a/otlp${end}`;
    t.equal(settingsOf(`otlp: {endpoint: "${endpoint}"}`, {})?.url, 'http://a/otlp/v1/logs');
    t.equal(settingsOf('', { OTEL_EXPORTER_OTLP_ENDPOINT: endpoint })?.url, 'http://a/otlp/v1/logs');
  }
  t.end();
});

void t.test('an unknown field in otlp.auditPolicy is logged', async (t) => {
  const policy = '{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: None, verb: [get]}]}';
  const dataDir = t.testdir({ policy, logs: {} });
  const config = parseClusterConfig(`otlp: {auditPolicy: "${dataDir}/policy"}`, 'c');
  const warnings: object[] = [];
  const log = { ...silentLog, warn: (fields: object) => void warnings.push(fields) };
  await auditToFile(layoutOf({ ...config, dataDir }), 'replica-1', log).sink.close();
  t.strictSame(warnings, [{ flag: 'otlp.auditPolicy', field: 'rules[0].verb' }]);
});

void t.test(
  'the default audit policy records each way of reading a Secret or entering a pod, and no other reads',
  async (t) => {
    const layout = layoutOf({ ...parseClusterConfig('', 'c'), dataDir: t.testdir({ logs: {} }) });
    const { policy, sink } = auditToFile(layout, 'replica-1', silentLog);
    for (const verb of ['get', 'list', 'watch']) {
      const levels = ['secrets', 'pods'].map((resource) => policy(undefined, requestInfo({ verb, resource })).level);
      t.strictSame(levels, ['Metadata', 'None'], verb);
    }
    t.equal(policy(undefined, requestInfo({ verb: 'get', resource: 'pods', subresource: 'exec' })).level, 'Metadata');
    await sink.close();
  },
);

void t.test('a comma in otlp.headers belongs to the value, unless another header follows it', (t) => {
  const yaml = 'otlp: {endpoint: "http://a", headers: ["fields=pod, node,app", "a=1, b=2,", "c=3%2Cd=4"]}';
  t.strictSame(settingsOf(yaml, {})?.headers, { fields: 'pod, node,app', a: '1', b: '2', c: '3,d=4' });
  t.end();
});

void t.test('the scheme of an endpoint may be in upper case', (t) => {
  t.equal(settingsOf('otlp: {endpoint: "HTTPS://a/In"}', {})?.url, 'https://a/In/v1/logs');
  t.end();
});

function messagesOf(yaml: string, environment: Record<string, string> = {}): string {
  try {
    return String(settingsOf(yaml, environment)?.notes);
  } catch (error) {
    return (error as Error).message;
  }
}

void t.test('a message names the variable that has the invalid value', (t) => {
  for (const setting of ['PROTOCOL', 'TIMEOUT', 'COMPRESSION', 'HEADERS', 'CERTIFICATE']) {
    for (const name of [`OTEL_EXPORTER_OTLP_${setting}`, `OTEL_EXPORTER_OTLP_LOGS_${setting}`])
      t.equal(/^\w+/.exec(messagesOf(own, { [name]: 'wrong' }))?.[0], name);
  }
  t.end();
});

void t.test('messages about invalid settings show no passwords or headers', (t) => {
  for (const password of ['hunter2', 'hunter2/x', '//hunter2', 'x@hunter2', 'x:hunter2#']) {
    const url = `htp://me:${password}@a:1`;
    const hidden = /htp:\/\/me:\(hidden\)@a:1/;
    t.match(messagesOf('', { OTEL_EXPORTER_OTLP_ENDPOINT: url }), hidden);
    t.match(messagesOf(`otlp: {endpoint: "${url}"}`), hidden);
    t.match(messagesOf(`store: {endpoints: ["${url}"]}`), hidden);
  }
  t.equal(
    messagesOf('otlp: {headers: ["Authorization: Bearer hunter2"]}'),
    'c:1: otlp.headers must be a list of headers such as "api-key=secret"',
  );
  t.end();
});
