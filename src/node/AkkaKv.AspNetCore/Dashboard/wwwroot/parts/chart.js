import { h } from '../core/dom.js';
import { number, time } from '../core/format.js';
import { refresh, state } from '../core/state.js';
import { legend } from './layout.js';

const spanMillisMin = 10_000;

// All charts show the figures of the time under the pointer.
let pointedAt;

/** Lines over time. A series is { name, tone, of(sample) }. Values above `limit` are drawn at the top. */
export function chart(series, { format = number, limit } = {}) {
  const { samples } = state;
  const end = samples.at(-1).at;
  const span = Math.max(spanMillisMin, end - samples[0].at);
  const peaks = series.map(({ of }) => Math.max(...samples.map(of).filter(Number.isFinite)));
  const top = limit ?? roundUp(Math.max(0, ...peaks));
  const shown = samples.find(({ at }) => at >= pointedAt) ?? samples.at(-1);
  const point = (sample, of) => Number.isFinite(of(sample))
    && `${(100 - 100 * (end - sample.at) / span).toFixed(2)} ${(100 - 100 * Math.min(1, of(sample) / top)).toFixed(2)}`;

  function onpointermove(event) {
    const { right, width } = event.currentTarget.getBoundingClientRect();
    pointedAt = event.type === 'pointerleave' ? undefined : end - span * (right - event.clientX) / width;
    refresh();
  }

  const summary = series.map(({ name }, index) => `${name}: at most ${format(peaks[index])}`).join('; ');
  return [
    h('div.chart', { role: 'img', 'aria-label': `Since ${time(samples[0].at)}. ${summary}` },
      h('div.scale', [top, top / 2, 0].map(value => h('span', format(value)))),
      h('svg', { viewBox: '0 0 100 100', preserveAspectRatio: 'none', onpointermove, onpointerleave: onpointermove },
        h('path.grid', { d: 'M0 0H100M0 50H100M0 100H100' }),
        series.map(({ tone, of }) => [
          h(`path.${tone}`, { d: line(samples, samples.map(sample => point(sample, of))) }),
          point(shown, of) && h(`path.point.${tone}`, { d: `M${point(shown, of)}h0` }),
        ])),
      h('div.times', h('span', time(end - span)), shown.at !== end && h('strong', time(shown.at)), h('span', time(end)))),
    legend(series.map(({ name, tone, of }) => [tone, [name, ' ', h('strong', format(of(shown)))]])),
  ];
}

// Unknown figures leave a gap. "h0" draws a point that has no neighbour.
const line = (samples, points) =>
  points.map((point, index) => point ? `${points[index - 1] && !samples[index].followsGap ? 'L' : 'M'}${point}h0` : '').join('');

function roundUp(value) {
  if (value === 0) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 4, 6, 8, 10].find(step => step * power >= value) * power;
}
