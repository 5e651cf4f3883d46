import t from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import { ProgressReport } from '../../images/pull-progress.ts';
import { reportPullProgress } from './pull-events.ts';

void t.test('a long pull reports its progress', async (t) => {
  const before = process.env['KUORUM_IMAGES'];
  const folder = t.testdir();
  process.env['KUORUM_IMAGES'] = folder;
  t.teardown(() => {
    if (before === undefined) delete process.env['KUORUM_IMAGES'];
    else process.env['KUORUM_IMAGES'] = before;
  });
  const other = new ProgressReport(folder, 'docker.io/library/redis:7', 1);
  const report = new ProgressReport(folder, 'docker.io/library/nginx:1', 60_000_000);
  report.add(12_300_000);
  const messages: string[] = [];
  const stop = reportPullProgress('nginx:1', (message) => messages.push(message), 20);
  await eventually('the progress is reported', () => messages.at(-1) === 'Pulling image "nginx:1": 12.3 MB of 60.0 MB');
  stop();
  await Promise.all([report.end(), other.end()]);
});
