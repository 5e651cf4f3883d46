import t from 'tap';
import { WebhookMetrics } from './webhook-metrics.ts';

void t.test('all status codes of 600 or more share one series in each metric', (t) => {
  const metrics = new WebhookMetrics();
  const call = { name: 'hook', type: 'admit', operation: 'CREATE' };
  for (let code = 600; code < 700; code++) {
    metrics.called({ ...call, code, rejected: true }, 0);
    metrics.rejected(call, 'no_error', code);
  }
  t.strictSame(metrics.text().match(/code="\d+"/g), ['code="600"', 'code="600"']);
  t.end();
});
