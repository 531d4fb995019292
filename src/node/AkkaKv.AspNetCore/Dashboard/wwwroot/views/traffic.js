import { bytes, millis, number } from '../core/format.js';
import { state } from '../core/state.js';
import { keyLink } from '../keys/address.js';
import { chart } from '../parts/chart.js';
import { select } from '../parts/controls.js';
import { card, columns, note, prose, seriesTone, table } from '../parts/layout.js';

const chosen = { operation: '' };

export function trafficView({ operations, hotKeys, largeKeys }) {
  const names = [...new Set(state.samples.flatMap(sample => [...sample.operations.keys()]))].sort();
  if (!names.includes(chosen.operation)) chosen.operation = [...state.samples.at(-1).operations.keys(), ...names][0];
  // An idle operation is left out of a sample, but so are all operations before the first measurement.
  const rates = figure => names.map((name, index) => ({
    name, tone: seriesTone(index), of: sample => sample.requests === undefined ? undefined : sample.operations.get(name)?.[figure] ?? 0,
  }));
  const percentiles = ['p50', 'p95', 'p99'].map((name, index) =>
    ({ name, tone: seriesTone(index), of: sample => sample.operations.get(chosen.operation)?.[`${name}Millis`] }));
  return [
    columns(
      card('Requests a second', chart(rates('perSecond'))),
      card('Errors a second', chart(rates('errorsPerSecond'))),
      card('Latency', chart(percentiles, { format: millis }), names.length > 0 && select('Operation', chosen, 'operation', names))),
    card('Operations', table(operations, {
      Operation: row => `${row.protocol} ${row.operation}`,
      'Requests/s': row => number(row.perSecond),
      'Errors/s': row => number(row.errorsPerSecond),
      p50: row => millis(row.p50Millis),
      p95: row => millis(row.p95Millis),
      p99: row => millis(row.p99Millis),
    }, { whenEmpty: 'No requests in the last seconds.' })),
    columns(
      card('Hot keys', note('An estimate, for the keys that you may read.'),
        keyTable(hotKeys, { 'Requests/s': key => number(key.perSecond) })),
      card('Large keys', note('Values of 1 KiB or more that were read or written while a dashboard was open.'),
        keyTable(largeKeys, { Size: key => bytes(key.bytes) }))),
  ];
}

const keyTable = (keys, cells) => table(keys, { Key: key => keyLink(key.bucket, key), Bucket: key => prose(key.bucket), ...cells },
  { whenEmpty: 'None seen yet.', keyOf: key => `${key.bucket}/${key.keyBase64}/${key.key}` });
