// CloudWatch as the SDK speaks it, which is JSON. javascript_test.py runs this.
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { CloudWatch, InvalidNextToken, InvalidParameterValueException } from '@aws-sdk/client-cloudwatch';

async function first(look) {
  for (let attempt = 0; attempt < 300; ++attempt, await pause(200)) {
    const [found] = await look();
    if (found) return found;
  }
  assert.fail('it took too long');
}

const watch = new CloudWatch({ maxAttempts: 1 });
const total = { Dimensions: [{ Name: 'StorageClass', Value: 'Total' }] };
const Metric = await first(async () => (await watch.listMetrics(total)).Metrics);
const range = { StartTime: new Date(Date.now() - 600_000), EndTime: new Date(Date.now() + 600_000) };

const statistics = { ...Metric, ...range, Period: 60, Statistics: ['Average'] };
const point = await first(async () => (await watch.getMetricStatistics(statistics)).Datapoints);
assert.deepEqual([point.Average, point.Unit], [6144, 'Bytes']);
assert.ok(Math.abs(point.Timestamp - Date.now()) < 180_000);

const MetricDataQueries = [
  { Id: 'm1', MetricStat: { Metric, Period: 60, Stat: 'Maximum' }, ReturnData: false },
  { Id: 'e1', Expression: '(m1/1024)/PERIOD(m1)' },
];
const [result] = (await watch.getMetricData({ ...range, MetricDataQueries })).MetricDataResults;
assert.deepEqual([result.Id, result.StatusCode, result.Values[0]], ['e1', 'Complete', 0.1]);

await assert.rejects(watch.getMetricStatistics({ ...statistics, Period: 61 }), InvalidParameterValueException);
await assert.rejects(watch.getMetricData({ ...range, MetricDataQueries, NextToken: 'x' }), InvalidNextToken);
const stranger = new CloudWatch({ credentials: { accessKeyId: 'AKIANOBODY', secretAccessKey: 'x' } });
await assert.rejects(stranger.listMetrics({}), { name: 'InvalidClientTokenId' });
console.log('measured');
