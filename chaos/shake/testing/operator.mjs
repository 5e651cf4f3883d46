// Tiny operators for the test kind Shop, each with one bug. Run `node operator.mjs NAME`; add `fixed` to fix the bug.
import { randomBytes } from 'node:crypto';
import { api, get, inform, workQueue } from './tiny-client.mjs';

const name = process.argv[2];
const isFixed = process.argv[3] === 'fixed';
const random = () => randomBytes(6).toString('hex');
const ownedBy = ({ metadata: { name, uid } }) => ({
  ownerReferences: [{ apiVersion: 'example.test/v1', kind: 'Shop', name, uid }],
});
const create = (resource, object) => api('POST', resource, object, 409);
const setStatus = (status) => api('PATCH', 'shops/shop/status', { status }, 404);
const workers = async () => (await api('GET', 'configmaps?labelSelector=worker')).items;
const worker = (shop, naming) => ({ metadata: { ...naming, labels: { worker: '' }, ...ownedBy(shop) } });

const operators = {
  /** Bug: assumes that the ConfigMap exists if the Secret does. */
  async 'half-done'(shop) {
    const metadata = { name: 'shop', ...ownedBy(shop) };
    const insist = (resource, object) => create(resource, object).catch(() => insist(resource, object));
    const isNew = !(await get('secrets/shop'));
    if (isNew) await insist('secrets', { metadata, stringData: { password: random() } });
    if (isNew || isFixed) await insist('configmaps', { metadata, data: { passwordFrom: 'shop' } });
  },

  /** Bug: deletes claims based on its cache, which may be stale after a restart. */
  async 'time-travel'(cached) {
    const shop = isFixed ? await get('shops/shop') : cached;
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    for (const number of [0, 1]) {
      const path = `persistentvolumeclaims/shop-${number}`;
      const isWanted = number < shop?.spec.size;
      const metadata = { name: `shop-${number}`, ...ownedBy(cached) };
      if (isWanted) await create('persistentvolumeclaims', { metadata, spec });
      else await api('DELETE', path, undefined, 404);
    }
  },

  /** Bug: never retries after an error. */
  async 'no-retry'(shop) {
    const updated = { ...shop, status: { size: shop.spec.size } };
    if (shop.status) return;
    await api('PUT', 'shops/shop/status', updated).catch((error) => {
      if (isFixed) throw error;
      operators['no-retry'] = async () => {};
    });
  },

  /** Bug: retries a failed creation under a new name, without checking whether the first attempt succeeded. */
  async 'blind-retry'(shop) {
    if ((await workers()).length > 0) return;
    const attempt = () => create('configmaps', worker(shop, { name: `worker-${random()}` }));
    await (isFixed ? attempt() : attempt().catch(attempt));
  },

  /** Bug: counts its workers in a cache that may lack the worker that it has just created. */
  async 'stale-cache'(shop) {
    const known = isFixed ? await workers() : [...configMaps.values()].filter(({ metadata }) => metadata.labels);
    if (known.length === 0) await create('configmaps', worker(shop, { generateName: 'worker-' }));
    if (!shop.status) await setStatus({ isReady: true });
  },

  /** Bug: deletes the ConfigMap only when it sees the Shop's DELETED event (see `shops` below), which it can miss. */
  async 'edge-triggered'(shop) {
    await create('configmaps', { metadata: { name: 'shop', ...(isFixed && ownedBy(shop)) } });
  },

  /** Bug: assumes that its Lease makes it the only writer, although a former leader's write may still arrive. */
  async 'two-leaders'(shop) {
    await create('leases', { metadata: { name: 'shop-operator' }, spec: { holderIdentity: random() } });
    const naming = isFixed ? { name: 'worker' } : { generateName: 'worker-' };
    if ((await workers()).length === 0) await create('configmaps', worker(shop, naming));
  },

  /** Has no bug, but triggers itself endlessly by writing a timestamp and a counter. */
  async heartbeat(shop) {
    await create('configmaps', { metadata: { name: 'shop', ...ownedBy(shop) } });
    await new Promise((resolve) => setTimeout(resolve, 200));
    await setStatus({ checkedAt: new Date().toISOString(), checks: (shop.status?.checks ?? 0) + 1 });
  },

  /** Fetches /status from the Service `db`, and reports Ready if the response equals the env variable SHOP_ANSWER. */
  async asks() {
    const answer = await fetch('http://db.default.svc:8080/status').then((response) => response.text());
    await api('GET', 'widgets').catch((error) => process.stderr.write(`ERROR ${error.message}\n`));
    const status = answer === process.env.SHOP_ANSWER ? 'True' : 'False';
    await setStatus({ conditions: [{ type: 'Ready', status, message: `db says ${answer}` }] });
  },

  async idle() {},
};

const wake = workQueue(async () => {
  const shop = (await shops).get('shop');
  if (shop) await operators[name](shop);
});
const configMaps = name === 'stale-cache' && (await inform('configmaps', () => {}));
const shops = inform('shops', (type) => {
  if (type === 'DELETED' && name === 'edge-triggered' && !isFixed) api('DELETE', 'configmaps/shop').catch(() => {});
  void wake();
});
