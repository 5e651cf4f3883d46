/**
 * PodCertificateRequests in v1beta1, which also accepts the key in an older form: `pkixPublicKey` with
 * `proofOfPossession`.
 */
import { changed, ResourceCases, type Changes, type KindGroup } from '../kind-case.ts';
import { unstableServer } from './unstable-server.ts';
import { podRequest } from './trust-cases.ts';

const path = 'namespaces/{ns}/podcertificaterequests';
const older = new ResourceCases(`/apis/certificates.k8s.io/v1beta1/${path}`);
const newer = new ResourceCases(`/apis/certificates.k8s.io/v1/${path}`);

/** Public keys in the older form. A proof of possession is a signature over the pod UID `u`, or a placeholder. */
const keys = {
  p256: {
    pkixPublicKey:
      'MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAENOKzr7+rEMEeq4vN9ESOxnz+hOCgy6McrugAqol7HEvqi3zoWdnvASjeTJZsnUheO6xC' +
      'xtUVPyze3Kb4AOMb/w==',
    proofOfPossession:
      'MEUCIF9hzcN6cPRiVPRctojCpI6GSo6YVjCzI5CTd+s89FM3AiEAufadGHY192cdAZmaIxjtD4GBOgQvE6B5LjAP/HWliaE=',
  },
  ed25519: {
    pkixPublicKey: 'MCowBQYDK2VwAyEAwiGxicmUKQp7uU1xMnZrP7EUGLfv+sX4prWrgXuGgKw=',
    proofOfPossession: 'Ae6Ebuk6yPwJDdv40Yd+B2VHAiN4zWf2g43DT4ADRcF4rmnWAFLTkS5JPAPuXG318mF/NNFUtDml5CW1SUiFCA==',
  },
  rsa3072: {
    pkixPublicKey:
      'MIIBojANBgkqhkiG9w0BAQEFAAOCAY8AMIIBigKCAYEAmPZcrTOVpTMWNGxJpeWTlcz09MB468tVSUkh6ndmkf1qoaVzSThs2ODK8evE' +
      'uF9DeE80h72G2i4mGWioj6ecDKoOWkLOm+Iy6tjRkO4BIuIC5vsnsKwRVXnUg16Y0qIwB6dSwZ3hMuWRck0JDPK9fjazoUeP+sZgWRMO' +
      'O6GRv+GUg5TPO7Q0RNkERJR+oLv/h6W+ry2Qjk/XqdzoDqBiLasWy9thL9A/SiZjlns5kftOtVDtjaJbaWPw7xUoMF3jTURusIVgGUGg' +
      'zFasN+Y57vUdvrN1qRF6xmjUaaIj+n+IXaOnTCGL+gpXBfQRMVnGkXCxjr7vNbjGiWCNqTMsxyJjStwYB/4GmSMq0yMxRnb3bUMCYRwe' +
      'yw+lqsyfRSnYE95GTChG+ypZVmx49zsK0Y7sDUCoaZia5TN1fddiiUdV5sAPbP4iqIdfSh8Ut0PRR0aSKhr7gyrp9JbeDuURFlHcNimr' +
      'ATV9u2/0MImUOp4nT5UoI0AapXWeLSJVQ1RVAgMBAAE=',
    proofOfPossession:
      'PTL7QcaxGnfkGTU/wZ3+KYc9UbibSe0BdbvVoYiITHVKO4dSy9tsMgkzStiQDZr2mGg9wyK8C/f5pwbvS8wr8rg9mHh3HQIUUqPrOTGW' +
      'zzryFr5w2rE3Hq/155TexZeYx5KVJHCtBJB/sRNLR/1JZPjzKwKheFWwrVgEvmPSlVmpsq/0hafpw9Wa1+r3qAY5td9JHFkBAZwv7CZL' +
      'h4g3YkUnrhcrXARY6KTnVSin6ZU6hUWVmy/yEDAU0wVcAdfHnwgjfNdsSszN2G5BVid4IQFsHqQTjj0FIwwE6SfUz4czbwA7uqLq7lKL' +
      'reV973f5NF9wuT26qv5579RGpVeJEp08jcZaN2NVnNlGQnjvG5zQ2ibpPWdycihMMwC4eokHgqnrRonc3T1dYihZdLRrZ4ttTDGGi4PT' +
      'vo/4WlEDf3LTK9jJ7rv6MZPtZ7hCFp8cAJxsUSTne4uB/m4047h8tAujNSFrJMW65UXEAynwS6naJwUAkYeNIZLoJhI3XafS',
  },
  p224: {
    pkixPublicKey:
      'ME4wEAYHKoZIzj0CAQYFK4EEACEDOgAEhpUT2l+Xy4HK1Guu+tJNplvYRn5pogbdcUijjaxKuJdKqE1WFVotugY1T3szUA7/lYd2vQ1Z' +
      'v/U=',
    proofOfPossession: 'MD0CHQC6nYezfGfaSkbSwsMKjzOs43KCfSAjHaWK0r/1Ahx+O6s2QcbO2wvsD8OpXRb1ynVc+iq3YHugGLzr',
  },
  secp256k1: {
    pkixPublicKey:
      'MFYwEAYHKoZIzj0CAQYFK4EEAAoDQgAEoUU8YLCrGhXP303saAH8PiJGVhu6pC129YponnKz715phBpZHiKU/Y1IsLId43vi5IGIMncx' +
      '7xghkiuooMqA1A==',
    proofOfPossession: 'AAAA',
  },
  x25519: {
    pkixPublicKey: 'MCowBQYDK2VuAyEAO1Jrx2+WhhwQw4wnoJ43ftbr0hGNEKKhZOVKKuBK0Ag=',
    proofOfPossession: 'AAAA',
  },
  rsa2048: {
    pkixPublicKey:
      'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEA6X4g6H4Y6k36AwSVgcZf/nd64PQIcCFIw9t9AaCKghG+qgAa3nyfbwANVJhZ' +
      'MWJNjyFdqXY31MoOigB+bfmIU/3VWeUHorEReHVtBnM0g2B3Ry/agZW+5hG96dqTEygRO1DenF6UZoDEKWcm4MEL/zcA7m59BjnKQ3Bg' +
      'lCF5SYHI9fEiUSUrQqtXHMborob5CRxBbDAxRoI7kECvr6OTE4A94cqm15CaN5QUA/mHbMJ8+PXtqXEwIbz0Q9vX0e2zZ4yzu0xGwVuR' +
      'DwfGIEJR7OFaAvgrl4QcImXCjdvASfyHmSyhQbM3KoLhsGG3tScd2n+LFDOJqoCRBJsXr1XJ8wIDAQAB',
    proofOfPossession:
      'ZWxfQYrVupZaivOEmrwf2wIBzoueqimLX5V3OWG2wC35lUY+eVZuI6u0Cy0bF4go3Pl9+uijZNiVetNE2/RQ+lIDGnTFUBTi7wxTSI6i' +
      'z/ADshUtYaH00SPKa86/xnxLLU5eAu5XsWzzRnfEo2gxst5IDpQIt95TcTooGL/xsvbxMQ5Q/WhGJqFCwHIKEQVrKrSvMA2SxZXVLUWL' +
      'yB8pnEB99Y2EUwGVOZM7Qv6i/N0+WMuqeB9ao6tOYrUbiQruCUNN2spp1K+a92xtqmszvjDU1yJoxWV5ryL8AwlNT1T9ukQjDsN8BRN0' +
      '6ay2x/uOdDC+ZqQ9y9SYRFbQ9YldXQ==',
  },
};

const withKey = (key: object): object => changed(podRequest, { 'spec.stubPKCS10Request': undefined, ...inSpec(key) });
const inSpec = (fields: object): Changes =>
  Object.fromEntries(Object.entries(fields).map(([name, value]) => [`spec.${name}`, value]));

const failed = {
  type: 'Failed',
  status: 'True',
  reason: 'Because',
  message: 'm',
  lastTransitionTime: '2026-01-01T00:00:00Z',
};

export const podCertificateGroup: KindGroup = {
  name: 'pod-certificates',
  server: unstableServer,
  cases: [
    ...Object.entries(keys).map(([name, key]) => older.create(`key ${name}`, withKey(key))),
    ...older.creates(withKey(keys.p256), {
      'key of another pod': { 'spec.podUID': 'v' },
      'key without a proof': { 'spec.proofOfPossession': undefined },
      'key in both forms': { 'spec.stubPKCS10Request': podRequest.spec.stubPKCS10Request },
      'key of broken bytes': { 'spec.pkixPublicKey': 'AAAA' },
      'key with trailing bytes': { 'spec.pkixPublicKey': `${keys.p256.pkixPublicKey.slice(0, -2)}AA` },
      'key that is too long': { 'spec.pkixPublicKey': 'A'.repeat(14_000) },
      'proof that is too long': { 'spec.proofOfPossession': 'A'.repeat(14_000) },
    }),
    newer.create('older key in v1', withKey(keys.p256)),
    newer.get('request in v1', 'key-p256'),
    newer.patch('request gets a label in v1', 'key-p256', { metadata: { labels: { a: 'b' } } }),
    older.patch('request gets a label in v1beta1', 'key-p256', {
      metadata: { labels: { a: 'b' }, finalizers: ['a.io/b'] },
    }),
    older.patch('request gets another key', 'key-p256', { spec: keys.ed25519 }),
    newer.patch('request fails in v1', 'key-p256', { status: { conditions: [failed] } }, 'status'),
    newer.delete('request is deleted in v1', 'key-p256'),
    older.get('request still has its key', 'key-p256'),
    newer.create('request with a stub', podRequest),
    older.get('request with a stub in v1beta1', 'request-with-a-stub'),
    older.table('requests as a table'),
  ],
};
