export const unknown = '–';
const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const fraction = new Intl.NumberFormat('en', { maximumFractionDigits: 2 });
const clock = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });
const calendar = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'short' });
const byteUnits = [['TiB', 2 ** 40], ['GiB', 2 ** 30], ['MiB', 2 ** 20], ['KiB', 2 ** 10], ['B', 1]];
const timeUnits = [['years', 31_557_600_000], ['d', 86_400_000], ['h', 3_600_000], ['min', 60_000], ['s', 1000], ['ms', 1]];

export const number = value => Number.isFinite(value) ? (Math.abs(value) < 10 ? fraction : whole).format(value) : unknown;
export const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? '' : 's'}`;
export const percent = share => scaled(share, [['%', 0.01]]);
export const bytes = value => scaled(value, byteUnits);
export const millis = value => scaled(value, timeUnits);
export const time = at => at ? clock.format(new Date(at)) : unknown;
export const date = at => at ? calendar.format(new Date(at)) : unknown;
export const between = (from, to) => millis(Date.parse(to) - Date.parse(from));

/** Formats a duration of the HTTP API, such as "1500ms". */
export const duration = text => millis(parseFloat(text));

/** The sum of the known values; undefined if there is none. */
export const sum = values => values.some(Number.isFinite) ? values.reduce((total, value) => total + (value ?? 0), 0) : undefined;

function scaled(value, units) {
  if (!Number.isFinite(value)) return unknown;
  const [name, size] = units.find(unit => Math.abs(value) >= unit[1]) ?? units.at(-1);
  return `${number(value / size)}\u00a0${name}`;
}
