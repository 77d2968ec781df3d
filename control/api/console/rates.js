// How much front-ends do, from two answers of DescribeFrontEnds. Pure.

const COUNTERS = ['Requests', 'RequestMicroseconds', 'ReadBytes', 'WrittenBytes'];

function ratesOf(done, seconds, connections) {
  return {
    requests: done.Requests / seconds,
    latencyMs: done.Requests > 0 ? done.RequestMicroseconds / done.Requests / 1000 : null,
    read: done.ReadBytes / seconds,
    written: done.WrittenBytes / seconds,
    connections,
  };
}

/**
 * Rates by second, of all front-ends together (`all`) and of each by its id (`each`). What one has
 * counted before the first answer that names it is not known: it begins with nothing.
 * `before` and `after` are { atMs, frontEnds }.
 */
export function ratesBetween(before, after) {
  const seconds = (after.atMs - before.atMs) / 1000;
  const earlier = new Map(before.frontEnds.map((one) => [one.FrontEndId, one]));
  const sum = Object.fromEntries(COUNTERS.map((name) => [name, 0]));
  const each = new Map();
  let connections = 0;
  for (const now of after.frontEnds) {
    const then = earlier.get(now.FrontEndId) ?? now;
    const done = Object.fromEntries(COUNTERS.map((name) => [name, now[name] - then[name]]));
    for (const name of COUNTERS) sum[name] += done[name];
    connections += now.Connections;
    each.set(now.FrontEndId, ratesOf(done, seconds, now.Connections));
  }
  return { all: ratesOf(sum, seconds, connections), each };
}
