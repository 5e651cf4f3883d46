import t from 'tap';
import { validateClientConfig } from './webhook-client.ts';

void t.test('a webhook may have the URLs that kube-apiserver accepts, and no others', async (t) => {
  const accepted = ['https://a', 'HTTPS://a/b', 'https://a/b c', 'https://[::1]:443/%41', 'https://a:/?', 'https://a#'];
  const refused = [
    'https://a b',
    'https://a:port',
    'https://a/%zz',
    'https://[::1',
    'https://a/\n',
    'https://{{a}}',
    'a',
  ];
  const isValid = (url: string) => validateClientConfig('clientConfig', { url }).length === 0;
  t.strictSame([...accepted, ...refused].filter(isValid), accepted);
});
