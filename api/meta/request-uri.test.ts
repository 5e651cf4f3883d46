import t from 'tap';
import { isRequestUri } from './request-uri.ts';

void t.test("isRequestUri decides like Go's url.ParseRequestURI", (t) => {
  const valid = [
    '*',
    '/a b?%',
    '//a b',
    'mailto:%',
    'mongodb://a:1,b:2/x',
    'pg://u:p@x@h:/',
    'http://[fe80::1%25e0]:80',
    'http://%c3%a9',
  ];
  const invalid = [
    '',
    'a',
    '/%',
    '/\n',
    'http://a:1,b:2',
    'http://h:abc',
    'mongodb://a:1,b/x',
    'mysql://u:p@tcp(h:3306)/x',
    'pg://u:p#x@h/x',
    'pg://u:p^@h',
    'pg://%2Fvar/x',
    'http://[1.2.3.4]',
  ];
  t.strictSame([...valid, ...invalid].filter(isRequestUri), valid);
  t.end();
});
