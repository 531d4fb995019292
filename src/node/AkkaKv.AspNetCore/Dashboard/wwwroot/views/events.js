import { h } from '../core/dom.js';
import { date, time } from '../core/format.js';
import { checkbox, fields, input } from '../parts/controls.js';
import { badge, card, nodeName, note, prose, table } from '../parts/layout.js';

const filter = { text: '', onlyProblems: false };

const matches = ({ level, node, id, name, text }) => !(filter.onlyProblems && level === 'information')
  && `${node} ${id} ${name} ${text}`.toLowerCase().includes(filter.text.toLowerCase());

export const eventsView = ({ events, at: now }) => card('Newest events of all members',
  fields(input('Filter', filter, 'text', { type: 'search' })),
  checkbox('Only warnings and errors', filter, 'onlyProblems'),
  table(events.filter(matches), {
    Time: ({ at }) => h('time', { datetime: at }, new Date(at).toDateString() === new Date(now).toDateString() ? time(at) : date(at)),
    Member: event => nodeName(event.node),
    Level: ({ level }) => badge(level === 'information' ? 'info' : level, level),
    Event: event => [prose(event.text), note(`${event.id} ${event.name}`)],
  }, { whenEmpty: 'No event matches.' }));
