import t from 'tap';
import { shapeScore } from './resource-scores.ts';

void t.test('shapeScore matches exact integer arithmetic for every linear shape that rises from zero', (t) => {
  const wrong: number[][] = [];
  for (let score = 1; score <= 10; score++) {
    for (let utilization = 1; utilization <= 100; utilization++) {
      const shape = [
        { utilization: 0, score: 0 },
        { utilization, score },
      ];
      for (let used = 0; used <= utilization; used++) {
        const exact = Number(BigInt(10 * score * used) / BigInt(utilization));
        if (shapeScore(shape, used) !== exact) wrong.push([score, utilization, used]);
      }
    }
  }
  t.strictSame(wrong, []);
  t.end();
});
