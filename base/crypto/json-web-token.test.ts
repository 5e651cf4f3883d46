import { generateKeyPairSync, sign, verify } from 'node:crypto';
import t from 'tap';
import { signToken, verifiedClaims, verifyingKey } from './json-web-token.ts';

const encoded = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
const claims = { iss: 'issuer', sub: 'ü', exp: 1 };
const dsaEncoding = 'ieee-p1363';

const cases = {
  'RSA of 1024 bits': ['RS256', generateKeyPairSync('rsa', { modulusLength: 1024 })],
  'RSA of 2048 bits': ['RS256', generateKeyPairSync('rsa', { modulusLength: 2048 })],
  'P-256': ['ES256', generateKeyPairSync('ec', { namedCurve: 'P-256' })],
  'P-384': ['ES384', generateKeyPairSync('ec', { namedCurve: 'P-384' })],
  'P-521': ['ES512', generateKeyPairSync('ec', { namedCurve: 'P-521' })],
} as const;
const keys = Object.values(cases).map(([, { publicKey }]) => verifyingKey(publicKey));

for (const [name, [alg, { privateKey, publicKey }]] of Object.entries(cases)) {
  void t.test(`tokens signed with ${name} are compatible with Kuorum 0.1.0, in both directions`, async (t) => {
    const hash = `sha${alg.slice(2)}`;
    const signed = (body: string): string =>
      `${body}.${sign(hash, Buffer.from(body), { key: privateKey, dsaEncoding }).toString('base64url')}`;
    const header = encoded({ alg, kid: verifyingKey(publicKey).id });
    const body = `${header}.${encoded(claims)}`;
    t.strictSame(await verifiedClaims(signed(body), keys), claims);
    t.strictSame(await verifiedClaims(signed(`${encoded({ alg })}.${encoded(claims)}`), keys), claims, 'without kid');

    const token = await signToken(privateKey, claims);
    const signature = token.slice(body.length + 1);
    t.equal(token, `${body}.${signature}`);
    t.ok(verify(hash, Buffer.from(body), { key: publicKey, dsaEncoding }, Buffer.from(signature, 'base64url')));
    for (const changed of [`${header}.${encoded({ sub: 'other' })}.${signature}`, `${body}.`, `${token}.`])
      t.equal(await verifiedClaims(changed, keys), undefined);
  });
}
