import { h, patch } from './core/dom.js';
import { followOverview } from './core/feed.js';
import { count, time } from './core/format.js';
import { delay } from './core/http.js';
import { hasToken, loadSession, logOut, refusal } from './core/session.js';
import { refresh, state } from './core/state.js';
import { button, checkbox, select } from './parts/controls.js';
import { followDialogs } from './parts/dialog.js';
import { badge, banner, empty, link, prose, row } from './parts/layout.js';
import { akkaView } from './views/akka.js';
import { changesView } from './views/changes.js';
import { eventsView } from './views/events.js';
import { idsView } from './views/ids.js';
import { followKey, hasUnsavedText, keysView } from './views/keys.js';
import { loginView } from './views/login.js';
import { maintenanceView } from './views/maintenance.js';
import { membersView } from './views/members.js';
import { overviewView } from './views/overview.js';
import { ringView } from './views/ring.js';
import { trafficView } from './views/traffic.js';

const views = {
  Overview: overviewView,
  Keys: keysView,
  Members: membersView,
  Ring: ringView,
  Changes: changesView,
  Maintenance: maintenanceView,
  Traffic: trafficView,
  Ids: idsView,
  Akka: akkaView,
  Events: eventsView,
};

const settings = {
  isPaused: false,
  get theme() { return localStorage.getItem('akkakv.theme') ?? 'system'; },
  set theme(name) { localStorage.setItem('akkakv.theme', name); },
};

const focusHeading = () => document.querySelector('h1').focus();
const viewOf = hash => Object.keys(views).find(name => name.toLowerCase() === hash.split('/')[1]) ?? 'Overview';

function draw() {
  const { session } = state;
  const isOperator = Boolean(session?.user) && !refusal('operator');
  if (session && !isOperator) Object.assign(state, { overview: undefined, samples: [], failure: undefined });
  followOverview(isOperator && !settings.isPaused);
  followDialogs();
  followKey(session?.user ? location.hash : '');

  const view = session && !session.user ? 'Log in' : viewOf(location.hash);
  const problems = state.overview?.problems.filter(problem => problem.severity !== 'info') ?? [];
  const focused = document.activeElement;
  document.title = `${problems.length > 0 ? `(${problems.length}) ` : ''}${view} · AkkaKv`;
  document.documentElement.dataset.theme = settings.theme;
  patch(document.getElementById('app'), [
    sidebar(view, problems),
    h('main',
      h('div.row.spread', h('h1', { tabindex: -1 }, view), state.overview && connection(state.overview)),
      h('p.spoken', { role: 'status' }, state.overview && `The cluster has ${count(problems.length, 'problem')}.`),
      state.failure && failureBanner(state),
      h('div.stack', { key: view }, content(view)),
      h('div.notice', { role: 'status', 'aria-label': 'Result' }, state.notice && notice(state.notice))),
  ]);
  if (!focused.isConnected) document.querySelector('h1').focus({ preventScroll: true });
}

function content(view) {
  if (!state.session) return undefined;
  if (!state.session.user) return loginView();
  if (view === 'Keys') return keysView();
  if (refusal('operator')) return banner('warning', refusal('operator'), h('p', link('keys', 'Open the keys that you may read')));
  if (!state.overview) return empty('Waiting for the first report…');

  // A node that starts, or has left, knows nothing about the members.
  const { members, isStarting, problems: [outside] } = state.overview;
  if (!isStarting && members.some(({ member }) => member.self || member.reachable)) return views[view](state.overview);
  return banner(outside.severity, outside.text, prose(outside.advice), otherDashboards('Open the dashboard of', state.overview));
}

function otherDashboards(text, overview) {
  const others = overview?.members.map(({ member }) => member).filter(member => !member.self && /^https?:/.test(member.httpEndpoint)) ?? [];
  return others.length > 0
    && row(text, others.map(member => h('a', { href: `${member.httpEndpoint.replace(/\/$/, '')}/ui/` }, member.name)));
}

const sidebar = (view, problems) => h('header',
  h('button.skip', { onclick: focusHeading }, 'Skip to the content'),
  h('p.brand', h('img', { src: 'icon.svg', alt: '' }), 'AkkaKv'),
  state.session?.user && h('nav', Object.keys(views).map(name =>
    h('a', { href: `#/${name.toLowerCase()}`, 'aria-current': name === view && 'page' }, name,
      name === 'Overview' && problems.length > 0 && badge(problems[0].severity, [problems.length, h('span.spoken', ' to solve')])))),
  h('div.account',
    select('Theme', settings, 'theme', ['system', 'light', 'dark']),
    state.session?.requiresLogin && state.session.user
      && [h('small', `Logged in as ${state.session.user}`), hasToken() && button('Log out', logOut)]));

const connection = ({ cluster, node, at }) => row(
  h('span.muted', `${cluster}, seen from ${node} at ${time(at)}`),
  state.failure ? badge('error', 'not live') : settings.isPaused ? badge('warning', 'paused') : badge('good', 'live'),
  checkbox('Pause', settings, 'isPaused'));

const failureBanner = ({ failure, overview }) => h('div', { role: 'alert' }, banner('error', failure,
  `The page reconnects by itself.${overview ? ` Its figures are from ${time(overview.at)}.` : ''}`,
  otherDashboards('Or open the dashboard of', overview)));

const notice = ({ tone, text }) => banner(tone, text, tone !== 'good' && row(button('Dismiss', () => refresh({ notice: undefined }))));
const checkSession = () => loadSession().catch(error => refresh({ failure: error.message }));

document.addEventListener('statechange', draw);
addEventListener('accessrefused', checkSession);
addEventListener('beforeunload', event => hasUnsavedText() && event.preventDefault());
addEventListener('hashchange', ({ oldURL }) => {
  state.notice = undefined;
  draw();
  if (viewOf(new URL(oldURL).hash) !== viewOf(location.hash)) focusHeading();
});

// Values expire without an event.
setInterval(() => document.hidden || refresh(), 1000);

for (await checkSession(); !state.session; await checkSession()) await delay(1000);
