import t from 'tap';
import { AddressBook } from './address-book.ts';

const at = (id: string, ...urls: string[]) => ({ id, urls });
const shown = (book: AddressBook): string[] =>
  [...book.peers.values()].map(({ id, urls }) => `${id}=${urls.join('+')}`);

void t.test('AddressBook contains listed members and peers that connected to us, but not this member', (t) => {
  const book = new AddressBook('a');
  book.list([at('a', 'http://a'), at('b', 'http://b')]);
  t.strictSame(shown(book), ['b=http://b']);
  t.equal(book.called('c', ['http://c']), true, 'a peer that is not in the member list yet is recorded');
  t.equal(book.called('c', ['http://c']), false, 'the same peer again changes nothing');
  t.equal(book.called('b', ['http://b']), false, 'a listed member with its listed URL changes nothing');
  t.equal(book.called('b', []), false, 'a member of an older version sends no URLs');
  t.equal(book.called('a', ['http://x']), false, 'a peer with this member’s ID is ignored');
  t.strictSame(shown(book), ['b=http://b', 'c=http://c']);
  t.equal(book.called('b', ['http://b2']), true, 'a member that advertises a new URL keeps its listed URL too');
  t.strictSame(shown(book), ['b=http://b+http://b2', 'c=http://c']);
  book.list([at('b', 'http://b2'), at('c', 'http://c')]);
  t.strictSame(shown(book), ['b=http://b2', 'c=http://c'], 'the member list now has the new URL');
  t.end();
});

void t.test('AddressBook forgets removed members, and limits the number of peers outside the member list', (t) => {
  const removed = new Set<string>();
  const book = new AddressBook('a', (id) => removed.has(id));
  for (let i = 0; i < 100; i++) book.called(`s${i}`, [`http://s${i}`]);
  t.equal(book.peers.size, 32);
  removed.add('s3');
  t.equal(book.peers.size, 31);
  t.equal(book.peers.has('s3'), false);
  t.end();
});
