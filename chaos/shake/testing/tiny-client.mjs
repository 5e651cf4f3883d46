// A Kubernetes client for the test operators. It behaves like client-go before 1.35.
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

const kubeconfig = readFileSync(process.env.KUBECONFIG, 'utf8');
const setting = (name) => new RegExp(`${name}: "?([^\\s"]+)`).exec(kubeconfig)[1];
const ca = Buffer.from(setting('certificate-authority-data'), 'base64');
const groups = { shops: 'apis/example.test/v1', leases: 'apis/coordination.k8s.io/v1' };

function open(method, path, body) {
  const url = `${setting('server')}/${groups[/^\w+/.exec(path)] ?? 'api/v1'}/namespaces/default/${path}`;
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  const headers = { authorization: `Bearer ${setting('token')}`, 'content-type': type };
  return new Promise((resolve, reject) =>
    request(url, { method, headers, ca }, resolve).on('error', reject).end(JSON.stringify(body)),
  );
}

/** Sends a request. Resolves with undefined if the response's HTTP status equals `tolerated`. */
export async function api(method, path, body, tolerated) {
  const answer = await open(method, path, body);
  const text = Buffer.concat(await answer.toArray()).toString();
  if (answer.statusCode === tolerated) return undefined;
  if (answer.statusCode >= 300) throw new Error(`${method} ${path}: ${text}`);
  return JSON.parse(text);
}

export const get = (path) => api('GET', path, undefined, 404);

/** An informer. Once it has listed, resolves with its cache, keyed by name. Calls `changed` on each list and event. */
export function inform(resource, changed) {
  const cache = new Map();
  const follow = async (query, filled) => {
    const { items, metadata } = await api('GET', resource + query);
    cache.clear();
    for (const item of items) cache.set(item.metadata.name, item);
    filled(cache);
    changed('LISTED');
    const input = await open('GET', `${resource}?watch=1&resourceVersion=${metadata.resourceVersion}`);
    for await (const line of createInterface({ input })) {
      const { type, object } = JSON.parse(line);
      if (type === 'ERROR') return;
      if (type === 'DELETED') cache.delete(object.metadata.name);
      else cache.set(object.metadata.name, object);
      changed(type, object);
    }
  };
  const followForEver = async (filled) => {
    for (let query = '?resourceVersion=0'; ; query = '') await follow(query, filled).catch(() => sleep(100));
  };
  return new Promise((filled) => void followForEver(filled));
}

/** Returns a function that schedules a call of `reconcile`. Calls never overlap, and a failed call is retried. */
export function workQueue(reconcile) {
  let isDirty = false;
  let isBusy = false;
  return async () => {
    isDirty = true;
    if (isBusy) return;
    for (isBusy = true; isDirty;) {
      await sleep(20);
      isDirty = false;
      await reconcile().catch((error) => {
        process.stderr.write(`${error.message}\n`);
        isDirty = true;
      });
    }
    isBusy = false;
  };
}
