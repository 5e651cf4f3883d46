import { readFileSync, readdirSync } from 'node:fs';
import t from 'tap';
import { buildStory } from '../../check/testing/story.ts';
import { removeReport, writeReport } from './report-folder.ts';
import { sampleResult } from './testing/sample-result.ts';

const violations = [{ checker: 'Durable', text: 'a write is gone', operations: [] }];

void t.test('history.json is JSON with a line for each operation', async (t) => {
  const dir = t.testdir();
  const history = { unitsPerSecond: 10, ...buildStory(), locks: [] };
  writeReport(dir, { ...sampleResult, violations }, { ...history, endedAt: undefined });
  const text = readFileSync(`${dir}/history.json`, 'utf8');
  t.strictSame(JSON.parse(text), history);
  t.ok(text.split('\n').length > history.operations.length);
});

void t.test('removeReport removes all files of a run', async (t) => {
  const dir = t.testdir({ 'recording.tgz': '', 'notes.txt': '' });
  writeReport(dir, { ...sampleResult, violations, recording: 'recording.tgz' }, {} as never);
  removeReport(dir);
  t.strictSame(readdirSync(dir), ['notes.txt']);
});

void t.test('removeReport keeps files that no run wrote, even if they have the same names', async (t) => {
  const dir = t.testdir({ 'history.json': '', 'recording.tgz': '', 'report.json': '{}' });
  removeReport(dir);
  t.equal(readdirSync(dir).length, 3);
  writeReport(dir, sampleResult);
  removeReport(dir);
  t.strictSame(readdirSync(dir).sort(), ['history.json', 'recording.tgz']);
});
