import t from 'tap';
import { Admission, fileRefusal, socketRefusal } from './admission.ts';

const host = '127.0.0.1:9100';
const cases = [
  { name: 'the dashboard itself', headers: { host, 'sec-fetch-site': 'same-origin' }, isAllowed: true },
  { name: 'an address that the user types', headers: { host, 'sec-fetch-site': 'none' }, isAllowed: true },
  { name: 'curl', headers: { host }, isAllowed: true },
  {
    name: 'a link on another site',
    headers: { host, 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate', 'sec-fetch-dest': 'document' },
    isAllowed: true,
  },
  {
    name: 'a frame on another site',
    headers: { host, 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate', 'sec-fetch-dest': 'iframe' },
    isAllowed: false,
  },
  { name: 'a script of another site', headers: { host, 'sec-fetch-site': 'cross-site' }, isAllowed: false },
  { name: 'a page on another local port', headers: { host, 'sec-fetch-site': 'same-site' }, isAllowed: false },
  { name: 'a foreign name for this machine', headers: { host: 'attacker.example:9100' }, isAllowed: false },
  { name: 'localhost', headers: { host: 'localhost:9100' }, isAllowed: false },
  { name: 'a Host with another port', headers: { host: '127.0.0.1:9101' }, isAllowed: false },
  { name: 'no Host', headers: {}, isAllowed: false },
];

void t.test('fileRefusal refuses a foreign Host, and cross-site requests other than clicks on links', (t) => {
  for (const { name, headers, isAllowed } of cases) t.equal(fileRefusal(headers, 9100) === undefined, isAllowed, name);
  t.equal(fileRefusal({ host: '127.0.0.1' }, 80), undefined, 'browsers omit port 80');
  t.end();
});

void t.test('socketRefusal needs the exact origin', (t) => {
  const isAllowed = (origin?: string, name = host): boolean =>
    socketRefusal({ host: name, origin }, 9100) === undefined;
  t.ok(isAllowed('http://127.0.0.1:9100'));
  t.notOk(isAllowed('http://attacker.example'));
  t.notOk(isAllowed('http://127.0.0.1:9101'));
  t.notOk(isAllowed('null'), 'a sandboxed frame');
  t.notOk(isAllowed(undefined));
  t.notOk(isAllowed('http://attacker.example:9100', 'attacker.example:9100'), 'DNS rebinding');
  t.end();
});

void t.test('a single-use link is exchanged for a key, which is valid until the dashboard exits', (t) => {
  const admission = new Admission();
  const first = admission.newLink();
  const second = admission.newLink();
  t.equal(admission.useLink(first), undefined, 'a new link invalidates the previous one');
  t.equal(admission.useLink(''), undefined);
  const key = admission.useLink(second) ?? '';
  t.ok(admission.hasKey(key));
  t.equal(admission.useLink(second), undefined, 'the link was already used');
  t.notOk(admission.hasKey(second), 'a link is not a key');
  t.notOk(new Admission().hasKey(key), 'a restarted dashboard rejects the key');
  t.end();
});
