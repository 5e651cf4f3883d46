import t from 'tap';
import { searchRank } from './search.ts';

void t.test('searchRank ranks a match in the name above a match in the kind or namespace', (t) => {
  const objects = [
    { name: 'other', namespace: 'web', kind: 'pods' },
    { name: 'my-web', namespace: 'shop', kind: 'services' },
    { name: 'web-7d4f', namespace: 'shop', kind: 'pods' },
    { name: 'web', namespace: 'shop', kind: 'deployments.apps' },
  ];
  const find = (text: string): string[] =>
    objects
      .flatMap((object) => {
        const rank = searchRank(object, text.split(' '));
        return rank === undefined ? [] : [{ name: object.name, rank }];
      })
      .sort((a, b) => a.rank - b.rank)
      .map(({ name }) => name);
  t.strictSame(find('web'), ['web', 'web-7d4f', 'my-web', 'other']);
  t.strictSame(find('web pod'), ['web-7d4f', 'other']);
  t.strictSame(find('shop serv'), ['my-web']);
  t.strictSame(find('nothing'), []);
  t.end();
});
