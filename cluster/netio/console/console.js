'use strict';
// The console is a client of the server: everything that it shows is the reply to an ordinary command, with the rights of the user.
// Keys, values and names may contain anything. So they reach the page as text only, never as markup.

const $ = id => document.getElementById(id);
const views = ['overview', 'keys', 'clients', 'shell'];

function el(tag, props, ...kids) {
  const e = document.createElement(tag);
  for (const [name, value] of Object.entries(props ?? {})) name in e ? e[name] = value : e.setAttribute(name, value);
  e.append(...kids);
  return e;
}

// rows fills a table. A cell is a text or an element; numbers are aligned to the right.
function rows(table, list, empty) {
  table.replaceChildren(...list.map(cells => el('tr', {}, ...cells.map(c => el('td', {title: typeof c === 'string' ? c : ''}, c)))));
  if (!list.length && empty) table.append(el('tr', {}, el('td', {}, empty)));
}

/* Numbers and texts */

const scaled = (n, unit, names) => { let i = 0; for (; n >= unit && i < names.length - 1; i++) n /= unit; return (i && n < 9.95 ? n.toFixed(1) : Math.round(n)) + names[i]; };
const short = n => scaled(n, 1000, ['', ' k', ' M', ' G']);
const bytes = n => scaled(n, 1024, [' B', ' KB', ' MB', ' GB', ' TB']);
const micros = n => n < 1 ? '< 1 µs' : scaled(n, 1000, [' µs', ' ms', ' s']);
const clock = ms => new Date(ms).toLocaleTimeString([], {hour12: false});
const plural = (n, thing) => `${n} ${thing}${n === 1 ? '' : 's'}`;
function lasting(s) {
  for (const [unit, name] of [[86400, 'day'], [3600, 'hour'], [60, 'minute']]) if (s >= 2 * unit) return plural(Math.floor(s / unit), name);
  return plural(Math.ceil(s), 'second');
}
const until = ms => ms < 0 ? 'no expiry' : lasting(ms / 1000);

const fromBase64 = text => Uint8Array.from(atob(text), c => c.charCodeAt(0));
const hex = (n, digits) => n.toString(16).padStart(digits, '0');

// text returns a reply as a readable text. Bytes that are no text, and characters that are invisible or turn the line around, appear as \x00 or \u202e.
function text(v, lines) {
  if (v === null || v === undefined) return '(nil)';
  if (v.bytes !== undefined) return Array.from(fromBase64(v.bytes), b => b >= 32 && b < 127 ? String.fromCharCode(b) : '\\x' + hex(b, 2)).join('');
  if (v.cut !== undefined) return `(${bytes(v.cut)}, too long to be shown)`;
  if (v.error !== undefined) return v.error;
  return String(v).replace(/[\0-\x1f\x7f-\x9f\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g, c => {
    if (lines && (c === '\n' || c === '\t')) return c;
    return c < '\x80' ? {'\n': '\\n', '\r': '\\r', '\t': '\\t'}[c] ?? '\\x' + hex(c.charCodeAt(0), 2) : '\\u' + hex(c.charCodeAt(0), 4);
  });
}

// plain turns maps into objects.
function plain(v) {
  if (Array.isArray(v)) return v.map(plain);
  return v?.map ? Object.fromEntries(v.map.map(([k, value]) => [text(k), plain(value)])) : v;
}

// fields reads lines such as "name:value" of INFO, or the words "name=value" of CLIENT LIST.
const fields = (list, sign) => Object.fromEntries(list.map(f => [f.slice(0, f.indexOf(sign)), f.slice(f.indexOf(sign) + 1)]));

/* The server */

class Refusal extends Error {
  constructor(status, message) { super(message); this.status = status; }
}

async function post(path, body) {
  const r = await fetch('api/' + path, {method: 'POST', body: JSON.stringify(body ?? {})});
  if (!r.ok) throw new Refusal(r.status, (await r.text()).trim());
  return r;
}

// run runs commands and returns [{reply, us}]. where may have the id of a node, a db, and the confirmation of a dangerous command.
async function run(commands, where) {
  const r = await post('run', {commands, ...where});
  showRights(r.headers.get('Duva-User'), r.headers.get('Duva-Changes'));
  return r.json();
}
const ask = async (commands, where) => (await run(commands, where)).map(r => r.reply);

// showRights shows who is logged in, and whether changes are allowed: "never", "locked", or the seconds for which they are.
let changes = 'locked';
function showRights(user, state) {
  changes = state;
  $('logout').hidden = !user;
  $('logout').title = `Logged in as ${decodeURIComponent(user ?? '')}`;
  const open = Number(state) > 0, lock = $('lock');
  lock.hidden = false;
  lock.disabled = state === 'never';
  lock.className = open ? 'open' : '';
  lock.textContent = open ? `Changes allowed, ${Math.ceil(state / 60)} min` : 'Read only';
  lock.title = open ? 'Make the page read-only again' : state === 'never' ? 'The setting http-console allows no changes' : 'The server refuses commands that change something, until you allow them';
}

// confirmed asks a question and returns whether the answer is yes. If there is a word, the user must type it.
function confirmed(title, words, action, word) {
  const box = $('confirm'), [label] = box.getElementsByTagName('label'), [input] = box.getElementsByTagName('input'), yes = box.querySelector('.main');
  box.querySelector('h2').textContent = title;
  box.querySelector('p').textContent = words;
  label.hidden = !word;
  label.firstElementChild.textContent = `To continue, type the name of this server: ${word}`;
  input.value = box.returnValue = '';
  yes.textContent = action;
  yes.disabled = !!word;
  input.oninput = () => { yes.disabled = input.value !== word; };
  box.showModal();
  return new Promise(done => { box.onclose = () => done(box.returnValue === 'yes'); });
}

async function unlock() {
  if (Number(changes) > 0) return true;
  if (!await confirmed('Allow changes?', 'For 10 minutes the server runs commands that write or configure, with your rights. Then the page is read-only again.', 'Allow changes')) return false;
  await post('unlock');
  await run([]);
  return true;
}
$('lock').onclick = guarded(async () => { if (Number(changes) > 0) { await post('lock'); await run([]); } else await unlock(); });
$('logout').onclick = guarded(async () => { await post('logout'); location.reload(); });

// guarded returns a function that shows the errors of f.
function guarded(f) {
  return async (...args) => {
    try {
      await f(...args);
    } catch (e) {
      if (e.status === 401) return login();
      say('critical', e.status ? e.message : `${location.host} does not answer. Trying again.`);
      if (!e.status && !(e instanceof TypeError)) throw e;
    }
  };
}

function say(state, words) {
  const line = (state === 'ok' ? '● ' : '▲ ') + words;
  if ($('health').textContent !== line) $('health').replaceChildren(el('span', {className: state}, line.slice(0, 2)), words);
}

function login() {
  for (const m of document.querySelectorAll('main')) m.hidden = m.id !== 'login';
  document.querySelector('header').hidden = true;
  $('host').textContent = location.host;
  $('enter').elements.password.focus();
}
$('enter').onsubmit = async e => {
  e.preventDefault();
  const {user, password} = e.target.elements;
  $('refusal').textContent = '';
  try {
    await post('login', {user: user.value, password: password.value});
    password.value = '';
    show();
  } catch (error) {
    $('refusal').textContent = error.status === 401 ? 'The name or the password is wrong.' : error.status ? error.message : 'The server does not answer.';
    password.select();
  }
};

/* Nodes: what all views know about the cluster */

let nodes = []; // {id, name, here, listed: the cluster does not call it dead, alive: it has answered, info, ...}; a server alone is the only one

// meet updates the list of nodes from the reply to CLUSTER NODES.
function meet(reply) {
  const lines = reply.error ? [] : reply.trim().split('\n').map(l => l.split(' '));
  const list = lines.map(([id, address, flags]) => ({id, name: address.split('@')[0], here: flags.includes('myself'), listed: !/fail|noaddr/.test(flags)}));
  if (!list.length) list.push({id: '', name: location.host, here: true, listed: true});
  nodes = list.map(n => Object.assign(nodes.find(o => o.id === n.id) ?? {}, n)).sort((a, b) => a.name < b.name ? -1 : 1);
}
// holdsOwn reports whether the keys of a node count. Each node of a replicated server has all of them.
const holdsOwn = n => n.here || listing === 'NODES';
const where = n => n.here ? {} : {node: n.id};

// all runs f for each node that answers. A node whose answer fails counts as dead until the next time.
const all = f => Promise.all(nodes.filter(n => n.alive).map(async n => {
  try {
    return await f(n);
  } catch (e) {
    if (n.here || e.status !== 502) throw e;
    n.alive = false;
  }
}));

/* Overview */

const kept = 900; // samples of a node: 15 minutes by second
let span = 'SECONDS', period = 0;
let listing = 'NODES'; // a replicated server refuses that, so that libraries take it for a single Redis

// look asks all nodes for their state in one request. What changes slowly is asked for once in 5 s, because INFO stops all other commands for a
// moment. All browsers do that in the same second, so that the server can give them the same answer.
async function look() {
  const asked = nodes.filter(n => n.listed), now = Math.floor(Date.now() / 5000), whole = now !== period || asked.some(n => !n.info);
  period = now;
  const commands = [['CLUSTER', listing], ['HEALTH', 'FINDINGS'], ['HEALTH', 'SAMPLES', 'SECONDS', String(asked.every(n => n.rows) ? 10 : kept)]];
  if (whole) commands.push(['INFO', 'server', 'memory', 'replication', 'keyspace', 'cluster'], ['SLOWLOG', 'GET', '20'], ['HOTKEYS', 'GET'], ['HEALTH', 'EVENTS', '20']);
  else if (nodes.length > 1) commands.push(['INFO', 'replication']);
  if (whole && span === 'MINUTES') commands.push(['HEALTH', 'SAMPLES', 'MINUTES']);
  const r = await post('look', asked.length ? {nodes: asked.map(n => n.here ? '' : n.id), commands} : {nodes: [''], commands: commands.slice(0, 1)});
  showRights(r.headers.get('Duva-User'), r.headers.get('Duva-Changes'));
  const answers = await r.json(), own = Math.max(0, asked.findIndex(n => n.here));
  if (listing === 'NODES' && /support disabled/.test(answers[own][0].reply.error)) {
    listing = 'MEMBERS';
    return look();
  }
  meet(answers[own][0].reply);
  if (nodes.some(n => n.listed && !asked.includes(n))) return look(); // at the start, and when a node joins or returns

  let refusal = '';
  for (const n of nodes) n.alive = n.listed && !answers[asked.indexOf(n)].error;
  for (const n of nodes.filter(n => n.alive)) {
    const [, findings, samples, info, slow, hot, events, minutes] = answers[asked.indexOf(n)].map(a => plain(a.reply));
    refusal ||= [findings, samples, info].find(r => r?.error)?.error;
    if (refusal) break;
    n.findings = findings;
    collect(n, samples);
    if (info) n.info = {...n.info, ...fields(info.split('\r\n').filter(l => l.includes(':')), ':')};
    if (whole) Object.assign(n, {slow, hot, events, minutes: minutes ?? n.minutes});
  }
  const name = nodes.find(n => n.here).name;
  $('name').textContent = name;
  document.title = `${name} · Duva`;
  $('overview').className = refusal ? 'blind' : '';
  if (!refusal) return overview();
  say('ok', 'The server answers');
  $('blind').lastElementChild.textContent = refusal;
  if (!location.hash) location.hash = 'keys'; // there is more to see
}

// collect adds new samples to those of a node.
function collect(n, {from, names, rows}) {
  const end = from + 1000 * rows.length, fresh = n.rows ? Math.min(rows.length, Math.round((end - n.end) / 1000)) : rows.length;
  if (fresh <= 0) return;
  n.rows = [...n.rows ?? [], ...rows.slice(-fresh)].slice(-kept);
  n.names = names;
  n.end = end;
}

// series returns a figure of all nodes together over time: the sum, or the highest value.
function series(name, join = (a, b) => a + b) {
  const lists = nodes.filter(n => n.alive).map(n => {
    const from = span === 'MINUTES' && n.minutes?.rows ? n.minutes : n, column = from.names?.indexOf(name) ?? -1;
    return column < 0 ? [] : from.rows?.map(r => r[column]) ?? [];
  });
  return Array.from({length: Math.max(0, ...lists.map(l => l.length))}, (_, i, ago) => lists.reduce((sum, l) => i < l.length ? join(sum, l[l.length - 1 - i]) : sum, 0)).reverse();
}
const sum = f => nodes.reduce((total, n) => total + (n.alive && n.info ? Number(f(n.info)) || 0 : 0), 0);
const last = list => list.at(-1) ?? 0;

function draw(svg, lines, from = 0) {
  const high = Math.max(...lines.flatMap(l => l.values), from + 1e-9);
  svg.setAttribute('viewBox', '0 0 100 31');
  svg.setAttribute('preserveAspectRatio', 'none');
  svg.replaceChildren(...lines.filter(l => l.values.length).map(({values, name}) => {
    const path = document.createElementNS('http://www.w3.org/2000/svg', 'path'), step = 100 / Math.max(1, values.length - 1);
    path.setAttribute('d', 'M' + values.map((v, i) => `${(i * step).toFixed(2)},${(30 - 28 * (v - from) / (high - from)).toFixed(2)}`).join('L'));
    path.setAttribute('class', name ?? '');
    return path;
  }));
}

function overview() {
  const here = nodes.find(n => n.here);
  const found = nodes.flatMap(n => n.alive ? n.findings : []);
  const problems = found.filter((f, i) => found.findIndex(o => o.id === f.id && o.subject === f.subject) === i);
  problems.sort((a, b) => (b.severity === 'critical') - (a.severity === 'critical'));
  const worst = problems[0]?.severity;
  const living = nodes.filter(n => n.alive).length;
  if (problems.length) say(worst, `${problems.length === 1 ? '1 thing needs' : problems.length + ' things need'} attention${living < nodes.length ? `: ${living} of ${nodes.length} nodes answer` : ''}`);
  else say('ok', nodes.length > 1 ? `Healthy: all ${nodes.length} nodes answer, and ${here.info.replicated ? here.info.replicated_leader + ' leads' : `all ${here.info.cluster_shards} shards have a leader`}` : `Healthy, up for ${lasting(Number(here.info.uptime_in_seconds))}`);
  $('attention').hidden = !problems.length;
  $('attention').className = 'all ' + (worst === 'critical' ? worst : '');
  $('attention').lastElementChild.replaceChildren(...problems.map(p => el('li', {}, el('span', {className: p.severity}, '▲ '), p.meaning, el('small', {}, (p.since ? `Since ${clock(p.since)}. ` : '') + p.advice))));

  figures(here);
  traffic();
  if (nodes.length > 1) map();
  $('cluster').hidden = nodes.length === 1;
  const merged = name => nodes.flatMap(n => n.alive && Array.isArray(n[name]) ? n[name].map(e => ({n, e})) : []);
  const events = merged('events').map(({e}) => e).sort((a, b) => b.time - a.time);
  const same = e => e.text.replace(/, after .* without a leader/, ''); // several nodes report an election, each with a slightly different time
  rows($('events').lastElementChild, events.filter((e, i) => events.findIndex(o => same(o) === same(e) && o.time - e.time < 5000) === i).slice(0, 5).map(e => [el('span', {className: 'words'}, e.text), clock(e.time)]), 'Nothing has happened since the start.');
  rows($('hot').lastElementChild, merged('hot').sort((a, b) => b.e.qps - a.e.qps).slice(0, 8).map(({e}) => [link(e.key, e.db), short(e.qps) + '/s']), 'No key is used often.');
  rows($('slow').lastElementChild, merged('slow').sort((a, b) => b.e[2] - a.e[2]).slice(0, 8).map(({e}) => { const words = e[3].map(a => text(a)).join(' '); return [el('span', {title: `${clock(e[1] * 1000)}, from ${e[4]}\n${words}`}, words), micros(e[2])]; }), 'No command was slow.');
}

function figures(here) {
  const span60 = (name, join) => { const s = span; span = 'SECONDS'; const list = series(name, join).slice(-60); span = s; return list; };
  const calls = span60('calls'), hits = span60('hits'), misses = span60('misses'), p99 = span60('p99_usec', Math.max);
  const rates = hits.map((h, i) => h + misses[i] ? 100 * h / (h + misses[i]) : null), known = rates.filter(r => r !== null);
  const databases = nodes.filter(n => n.alive && n.info && holdsOwn(n)).flatMap(n => Object.entries(n.info).filter(([k]) => /^db\d+$/.test(k)).map(([, v]) => fields(v.split(','), '=')));
  const keys = databases.reduce((t, d) => t + Number(d.keys), 0), expiring = databases.reduce((t, d) => t + Number(d.expires), 0), limit = sum(i => i.maxmemory);
  const select = $('find').elements.db, names = Object.keys(here.info).filter(k => /^db\d+$/.test(k));
  select.hidden = names.length < 2;
  if (select.length !== names.length) select.replaceChildren(...names.map(db => el('option', {value: db.slice(2)}, db)));
  const list = [['Requests/s', short(last(calls)), span60('errors').length ? `${short(last(span60('errors')))} failed/s` : '', calls]];
  if (p99.length) list.push(['99 % within', micros(last(p99)), `half within ${micros(last(span60('p50_usec', Math.max)))}`, p99]);
  list.push(['Hit rate', known.length ? last(known).toFixed(1) + ' %' : '–', known.length ? `${short(last(misses))} misses/s` : 'no reads in the last minute', known],
    ['Memory', bytes(last(span60('memory_bytes'))), limit ? `of ${bytes(limit)}` : 'no limit', span60('memory_bytes')],
    ['Keys', short(keys), expiring ? `${expiring < keys / 100 ? '< 1' : Math.round(100 * expiring / keys)} % expire` : 'none expires', span60('keys', here.info.replicated && Math.max)],
    ['Clients', short(last(span60('clients'))), `${short(last(span60('blocked_clients')))} waiting`, span60('clients')]);
  $('figures').replaceChildren(...list.map(([name, value, note, line]) => {
    const svg = document.createElementNS('http://www.w3.org/2000/svg', 'svg'), low = Math.min(...line), high = Math.max(...line);
    if (line.length > 1) draw(svg, [{values: line.map(v => v - low)}, {values: [Math.max(high / 20, 1)], name: 'none'}]);
    return el('div', {}, el('span', {}, name), el('strong', {}, value), el('small', {}, note), svg);
  }));
}

function traffic() {
  const calls = series('calls'), log = list => list.map(v => Math.log10(Math.max(1, v))), longest = series('longest_usec', Math.max);
  const chart = (id, lines, words) => {
    const figure = $(id), svg = figure.lastElementChild, note = figure.querySelector('b');
    figure.hidden = !lines[0].values.length;
    draw(svg, lines);
    note.textContent = words();
    svg.onpointermove = e => {
      const box = svg.getBoundingClientRect(), i = Math.round((e.clientX - box.left) / box.width * (calls.length - 1));
      note.textContent = `${clock(Date.now() - (calls.length - 1 - i) * (span === 'SECONDS' ? 1000 : 60000))}: ${words(i)}`;
    };
    svg.onpointerleave = () => { note.textContent = words(); };
  };
  chart('calls', [{values: calls}], i => i === undefined ? `highest ${short(Math.max(0, ...calls))}` : short(calls[i] ?? 0));
  const p50 = series('p50_usec', Math.max), p99 = series('p99_usec', Math.max);
  chart('times', [{values: log(p99)}, {values: log(p50), name: 'p50'}, {values: log(longest), name: 'longest'}],
    i => i === undefined ? `highest ${micros(Math.max(0, ...longest))}` : [p50, p99, longest].map(l => micros(l[i] ?? 0)).join(', '));
  $('traffic').querySelector('.ends').firstElementChild.textContent = `${lasting(calls.length * (span === 'SECONDS' ? 1 : 60))} ago`;
  $('span').replaceChildren(...[['15 min', 'SECONDS'], ['24 h', 'MINUTES']].map(([name, value]) => el('button', {ariaPressed: String(span === value), onclick: () => { span = value; period = 0; show(); }}, name)));
}

// map shows the shards of each node. INFO replication has a line for each: "shard3:role=leader,term=2,hwm=6,applied=6".
function map() {
  const head = el('tr', {}, el('th', {}, 'Node'), el('th', {}, `Shards 0 to ${nodes.find(n => n.here).info.cluster_shards - 1}`), el('th', {className: 'n'}, 'Requests/s'));
  $('map').replaceChildren(head, ...nodes.map(n => {
    const name = el('td', {title: `${n.name} ${n.id}`}, el('span', {className: n.alive ? 'ok' : 'critical'}, n.alive ? '● ' : '▲ '), n.name);
    if (!n.alive) return el('tr', {}, name, el('td', {colSpan: 2, className: 'critical'}, 'does not answer'));
    const cells = Array.from({length: Number(n.info.cluster_shards)}, (_, s) => {
      const shard = fields((n.info['shard' + s] ?? 'role=none').split(','), '='), behind = shard.hwm - shard.applied;
      return el('i', {className: behind > 1000 ? 'late' : shard.role, title: `shard ${s}: ${shard.role}${behind > 0 ? `, ${behind} entries behind` : ''}`});
    });
    return el('tr', {}, name, el('td', {}, el('div', {className: 'cells'}, ...cells)), el('td', {className: 'n'}, short(n.rows ? last(n.rows)[n.names.indexOf('calls')] : 0)));
  }));
}

let surveys = [], by = 'Keys'; // the reply of each node to MEMORY SURVEY, and what the panel shows of them

$('survey').onclick = guarded(async () => {
  $('survey').disabled = true;
  try {
    surveys = (await all(async n => holdsOwn(n) && plain((await ask([['MEMORY', 'SURVEY']], where(n)))[0]))).filter(s => s);
    big();
  } finally {
    $('survey').disabled = false;
  }
});

// big shows where the memory is: in which keys, in keys with which prefix, or in which types.
function big() {
  const add = (list, name) => { // the nodes' sums together
    const sums = new Map();
    for (const e of surveys.flatMap(s => s[list] ?? [])) {
      const id = text(e[name]), sum = sums.get(id) ?? {name: e[name], keys: 0, bytes: 0};
      sums.set(id, {...sum, keys: sum.keys + e.keys, bytes: sum.bytes + e.bytes});
    }
    return [...sums.values()];
  };
  const many = e => `${short(e.keys)} key${e.keys === 1 ? '' : 's'}`;
  const lists = {
    Keys: () => surveys.flatMap(s => s.largest ?? []).map(e => [link(e.key), e.type, e.bytes]),
    Prefixes: () => [...add('prefixes', 'prefix').map(e => [el('button', {disabled: !!e.name.bytes, onclick: () => seek(e.name + ':')}, text(e.name) + ':'), many(e), e.bytes]), ...add('others', 'prefix').map(e => ['other keys', many(e), e.bytes])],
    Types: () => add('types', 'type').map(e => [e.name, many(e), e.bytes]),
  };
  rows($('big').lastElementChild, lists[by]().filter(e => e[2]).sort((a, b) => b[2] - a[2]).slice(0, 8).map(([name, note, size]) => [name, note, bytes(size)]), surveys.find(s => s.error)?.error ?? 'There are no keys.');
  $('by').replaceChildren(...Object.keys(lists).map(name => el('button', {ariaPressed: String(name === by), onclick: () => { by = name; big(); }}, name)));
}

/* Keys */

const link = (key, db = 0) => el('button', {title: text(key), onclick: guarded(async () => { location.hash = 'keys'; await open(key, db); })}, text(key));

let search = null; // {match, type, db, nodes: those to be searched, cursor, step, looked, list}

// seek shows the keys with a prefix.
function seek(prefix) {
  location.hash = 'keys';
  $('find').elements.match.value = prefix.replace(/[*?[\]\\]/g, '\\$&') + '*';
  $('find').requestSubmit();
}

$('find').onsubmit = e => {
  e.preventDefault();
  const {match, type, db} = e.target.elements;
  search = {match: match.value || '*', type: type.value, db: Number(db.value) || 0, nodes: nodes.filter(n => n.alive), cursor: '0', step: 50, looked: 0, list: []};
  $('list').replaceChildren();
  find();
};
$('more').onclick = () => find();

// find looks for keys until it has 50 more or a second is over. While it finds few, it looks at more keys at a time, which the server does in
// small steps.
const find = guarded(async () => {
  const s = search, began = performance.now(), fresh = [];
  $('more').hidden = true;
  $('found').textContent = 'Looking …';
  if (!/[*?[\\]/.test(s.match)) {
    s.nodes = [];
    fresh.push(s.match);
  }
  while (s.nodes.length && fresh.length < 50 && performance.now() - began < 1000) {
    const command = ['SCAN', s.cursor, 'MATCH', s.match, 'COUNT', String(s.step), ...s.type ? ['TYPE', s.type] : []];
    const [reply] = await ask([command], {...where(s.nodes[0]), db: s.db});
    if (s !== search) return;
    if (reply.error) throw new Refusal(400, reply.error);
    fresh.push(...reply[1]);
    s.looked += s.step;
    s.step = Math.min(10000, fresh.length ? s.step : 4 * s.step);
    s.cursor = reply[0];
    if (s.cursor === '0') s.nodes.shift();
  }
  for (let i = 0; i < fresh.length; i += 60) {
    const part = fresh.slice(i, i + 60), replies = await ask(part.flatMap(k => [['TYPE', k], ['PTTL', k]]), {db: s.db});
    if (s !== search) return;
    part.forEach((key, j) => { if (replies[2 * j] !== 'none') s.list.push([key, replies[2 * j], replies[2 * j + 1]]); });
  }
  rows($('list'), s.list.slice(-1000).map(([key, type, ttl]) => [link(key, s.db), type.error ? 'no access' : text(type), ttl.error ? '' : until(ttl)]));
  const total = sum(i => fields((i['db' + s.db] ?? '').split(','), '=').keys);
  $('more').hidden = !s.nodes.length;
  $('found').textContent = (s.list.length ? plural(s.list.length, 'key') : 'No key') + ' found' + (s.nodes.length && total ? `. ${short(Math.min(s.looked, total))} of ${short(total)} looked at.` : '');
});

// parts has, for each type, the command for the number of elements, and the command for the part of the value at a position. A part is a list of rows.
const scan = name => ({size: name[0] + (name[0] === 'H' ? 'LEN' : 'CARD'), part: (key, at) => [name, key, at || '0', 'COUNT', '100'], next: r => r[0] === '0' ? null : r[0]});
const types = {
  string: {size: 'STRLEN', part: (key, at) => ['GETRANGE', key, String(at), String(at + 4095)], next: (r, at, size) => at + 4096 < size ? at + 4096 : null},
  list: {size: 'LLEN', part: (key, at) => ['LRANGE', key, String(at), String(at + 99)], next: (r, at, size) => at + 100 < size ? at + 100 : null, rows: (r, at) => r.map((v, i) => [at + i, v])},
  zset: {size: 'ZCARD', part: (key, at) => ['ZRANGE', key, String(at), String(at + 99), 'WITHSCORES'], next: (r, at, size) => at + 100 < size ? at + 100 : null, rows: r => r.map(([member, score]) => [score, member])},
  hash: {...scan('HSCAN'), rows: r => r[1].flatMap((v, i) => i % 2 ? [] : [[v, r[1][i + 1]]])},
  set: {...scan('SSCAN'), rows: r => r[1].map(v => [v])},
  stream: {size: 'XLEN', part: (key, at) => ['XRANGE', key, at || '-', '+', 'COUNT', '100'], next: r => r.length < 100 ? null : '(' + r.at(-1)[0],
    rows: r => r.map(([id, fields]) => [id, fields.flatMap((v, i) => i % 2 ? [] : `${text(v, true)}: ${text(fields[i + 1], true)}`).join('\n')])},
};

let item = null; // the open key: {key, db, type, at, size, value}

async function open(key, db) {
  const i = item = {key, db, at: 0, value: []};
  for (const row of $('list').rows) row.ariaSelected = String(row.firstElementChild.title === text(key) || row.querySelector('button')?.title === text(key));
  $('key').textContent = text(key);
  if (innerWidth <= 1100) $('item').scrollIntoView();
  $('value').replaceChildren();
  $('form').hidden = $('rest').hidden = true;
  const [type, ttl, memory, encoding] = await ask([['TYPE', key], ['PTTL', key], ['MEMORY', 'USAGE', key], ['OBJECT', 'ENCODING', key]], {db});
  if (i !== item) return;
  i.type = type;
  if (type === 'none' || type.error || !types[type]) {
    $('facts').textContent = type === 'none' ? 'This key does not exist.' : type.error ?? `This page cannot show values of the type ${type}.`;
    return;
  }
  const [size, groups] = await ask([[types[type].size, key], ['XINFO', 'GROUPS', key]].slice(0, type === 'stream' ? 2 : 1), {db});
  i.size = size;
  const facts = [`${type} of ${type === 'string' ? bytes(i.size) : plural(i.size, 'element')}`, memory > 0 ? `${bytes(memory)} of memory` : '', ttl < 0 ? 'no expiry' : `expires in ${until(ttl)}`, encoding?.error || encoding === type ? '' : text(encoding)];
  if (Array.isArray(groups)) facts.push(...plain(groups).map(g => `group ${text(g.name)}: ${short(g.pending)} not acknowledged${g.lag ? `, ${short(g.lag)} not read` : ''}`));
  $('facts').textContent = facts.filter(f => f).join(' · ');
  await more();
}

// more reads the next part of the open key's value.
async function more() {
  const i = item, type = types[i.type], [reply] = await ask([type.part(i.key, i.at)], {db: i.db});
  if (i !== item) return;
  if (reply?.error || reply?.cut) {
    $('value').append(el('p', {className: 'quiet'}, text(reply)));
    return;
  }
  i.value.push(...type.rows ? type.rows(reply, i.at) : [reply]);
  i.at = type.next(reply, i.at, i.size);
  $('rest').hidden = i.at === null;
  type.rows ? rows($('value').appendChild(el('table')), i.value.splice(0).map(r => r.map(v => text(v, true)))) : string('auto');
}
$('rest').onclick = guarded(more);

// string shows a string as text, as indented JSON or in hexadecimal.
function string(form) {
  const raw = item.value.map(v => v?.bytes === undefined ? new TextEncoder().encode(v) : fromBase64(v.bytes)), all = new Uint8Array(raw.reduce((n, b) => n + b.length, 0));
  raw.reduce((at, b) => { all.set(b, at); return at + b.length; }, 0);
  let json = null, words = null;
  try { words = new TextDecoder('utf-8', {fatal: item.at === null}).decode(all); } catch { /* no text */ }
  try { json = /^\s*[[{]/.test(words) ? JSON.stringify(JSON.parse(words), null, 2) : null; } catch { /* no JSON */ }
  const forms = {JSON: json, Text: words, Hex: ''};
  if (form === 'auto') form = json !== null ? 'JSON' : words !== null ? 'Text' : 'Hex';
  if (form === 'Hex') forms.Hex = Array.from({length: Math.ceil(all.length / 16)}, (_, i) => {
    const line = Array.from(all.slice(16 * i, 16 * i + 16));
    return `${hex(16 * i, 6)}  ${line.map(b => hex(b, 2)).join(' ').padEnd(47)}  ${line.map(b => b >= 32 && b < 127 ? String.fromCharCode(b) : '.').join('')}`;
  }).join('\n');
  $('value').replaceChildren(el('pre', {}, form === 'Text' ? text(forms.Text, true) : forms[form]));
  $('form').hidden = false;
  $('form').replaceChildren(...Object.keys(forms).filter(f => forms[f] !== null).map(f => el('button', {ariaPressed: String(f === form), onclick: () => string(f)}, f)));
}

/* Clients */

let people = [], order = {by: 'addr', down: false};
const columns = [['addr', 'Address'], ['name', 'Name'], ['user', 'User'], ['node', 'Node'], ['lib-name', 'Library'], ['cmd', 'Last command'], ['age', 'Connected', lasting], ['idle', 'Idle', lasting], ['tot-mem', 'Memory', bytes]];

async function clients() {
  const lists = await all(async n => {
    const [reply, own] = await ask([['CLIENT', 'LIST'], ['CLIENT', 'ID']], where(n));
    if (reply.error || reply.cut) return reply.error ?? `The list of clients is too long: ${bytes(reply.cut)}`;
    const list = reply.trim().split('\n').map(l => ({...fields(l.replace('user=(superuser)', 'user=another\xa0node').split(' '), '='), node: n.name, n})), self = list.find(c => c.id === String(own));
    return list.filter(c => c.laddr !== self?.laddr); // without the requests of this page
  });
  people = lists.flat().filter(c => c?.id);
  crowd();
  const refusal = lists.find(l => typeof l === 'string');
  if (refusal) $('count').textContent = refusal;
}

// crowd shows at most 200 clients.
function crowd() {
  const wanted = $('filter').value.toLowerCase(), number = columns.find(c => c[0] === order.by)[2];
  const list = people.filter(c => columns.some(([f]) => c[f]?.toLowerCase().includes(wanted)));
  list.sort((a, b) => (number ? a[order.by] - b[order.by] : (a[order.by] ?? '') < (b[order.by] ?? '') ? -1 : 1) * (order.down ? -1 : 1));
  const shown = columns.filter(([f]) => f !== 'node' || nodes.length > 1);
  $('count').textContent = `${plural(people.length, 'client')}${wanted ? `, ${list.length} with “${$('filter').value}”` : ''}${list.length > 200 ? '; the first 200 are shown' : ''}`;
  const head = shown.map(([f, title, number]) => el('th', {className: number ? 'n' : '', ariaSort: order.by === f ? order.down ? 'descending' : 'ascending' : 'none'},
    el('button', {onclick: () => { order = {by: f, down: order.by === f ? !order.down : !!number}; crowd(); }}, title + (order.by === f ? order.down ? ' ↓' : ' ↑' : ''))));
  $('people').replaceChildren(el('tr', {}, ...head, el('th')), ...list.slice(0, 200).map(c => el('tr', {}, ...shown.map(([f, , number]) => el('td', {className: number ? 'n' : '', title: text(c[f])}, number ? number(Number(c[f])) : text(c[f] || '–'))),
    el('td', {}, el('button', {onclick: guarded(() => kill(c)), ariaLabel: `Disconnect ${c.addr}`}, 'Disconnect')))));
}
$('filter').oninput = crowd;

async function kill(c) {
  if (!await unlock() || !await confirmed('Disconnect this client?', `${c.addr}${c.name ? ` (${c.name})` : ''}. Most clients connect again by themselves.`, 'Disconnect')) return;
  const [reply] = await ask([['CLIENT', 'KILL', 'ID', c.id]], where(c.n));
  if (reply?.error) say('critical', reply.error);
  await clients();
}

/* Shell */

// words splits a line as redis-cli does: "a \x00" and 'b'. It returns null if a quote is open.
function words(line) {
  const list = [], encoder = new TextEncoder(), escapes = {n: 10, r: 13, t: 9, b: 8, a: 7};
  for (let i = 0; ;) {
    while (line[i] === ' ') i++;
    if (i >= line.length) return list;
    const arg = [];
    for (let quote = ''; ; i++) {
      const c = line[i];
      if (c === undefined && quote) return null;
      if (c === undefined || c === ' ' && !quote) break;
      if (c === quote) quote = '';
      else if (!quote && (c === '"' || c === "'")) quote = c;
      else if (quote === '"' && c === '\\' && /^x[0-9a-f]{2}/i.test(line.slice(i + 1))) { arg.push(parseInt(line.slice(i + 2, i + 4), 16)); i += 3; }
      else if (quote && c === '\\' && line[i + 1] !== undefined && (quote === '"' || line[i + 1] === "'")) arg.push(...escapes[line[++i]] && quote === '"' ? [escapes[line[i]]] : encoder.encode(line[i]));
      else { const whole = String.fromCodePoint(line.codePointAt(i)); arg.push(...encoder.encode(whole)); i += whole.length - 1; }
    }
    try { list.push(new TextDecoder('utf-8', {fatal: true, ignoreBOM: true}).decode(new Uint8Array(arg))); } catch { list.push({bytes: btoa(String.fromCharCode(...arg))}); }
  }
}

// lines writes a reply as redis-cli does.
function lines(v, indent = '') {
  if (v === null) return '(nil)';
  const pairs = Array.isArray(v) ? null : v.map, list = pairs ?? v;
  if (typeof v === 'number') return Number.isInteger(v) ? `(integer) ${v}` : `(double) ${v}`;
  if (typeof v === 'boolean') return `(${v})`;
  if (v.error !== undefined) return `(error) ${v.error}`;
  if (/^(OK|PONG|QUEUED)$/.test(v)) return v;
  if (!Array.isArray(list)) return indent || !/\n/.test(v) ? v.cut ? text(v) : `"${text(v)}"` : text(v, true).replaceAll('\\r', '');
  if (!list.length) return pairs ? '(empty map)' : '(empty array)';
  const width = String(list.length).length, inner = indent + ' '.repeat(width + 2);
  return list.map((e, i) => (i ? indent : '') + String(i + 1).padStart(width) + (pairs ? `# ${lines(e[0], inner)} => ${lines(e[1], inner)}` : `) ${lines(e, inner)}`)).join('\n');
}

const past = []; // the last 200 commands
let place = 0;
let selected = 0; // the database of the shell

// Each command of the shell has a connection of its own. These commands would change that connection and nothing else.
const fleeting = /^(multi|exec|discard|watch|unwatch|auth|hello .+|reset|quit|readonly|readwrite|asking|client (setname|setinfo|no-evict|no-touch|caching))( |$)/;

function print(...parts) {
  $('out').append(...parts);
  while ($('out').children.length > 500) $('out').firstElementChild.remove();
  $('out').scrollTop = $('out').scrollHeight;
}

$('line').onsubmit = guarded(async e => {
  e.preventDefault();
  const line = $('command').value.trim(), command = words(line);
  if (!line) return;
  if (!command) return void ($('hint').textContent = 'A quotation mark is missing.');
  if (line !== past.at(-1)) past.push(line);
  place = past.splice(0, past.length - 200) && past.length;
  $('command').value = $('hint').textContent = '';
  const prompt = $('line').querySelector('label'), db = selected, [name, argument] = command.map(w => text(w).toLowerCase());
  print(el('p', {}, `${prompt.textContent} ${line}`));
  if (fleeting.test(argument === undefined ? name : `${name} ${argument}`)) {
    return print(el('pre', {className: 'bad'}, lines({error: 'ERR this command needs a connection of its own, for example that of redis-cli'})));
  }
  let [result] = await run([command], {db});
  if (result.reply?.error?.startsWith('LOCKED') && changes === 'locked' && await unlock()) [result] = await run([command], {db});
  const question = name === 'flushdb' ? `Run FLUSHDB on database ${db}?` : `Run ${name.toUpperCase()}?`;
  if (result.reply?.error?.startsWith('CONFIRM') && await confirmed(question, 'This cannot be undone.', 'Run', location.host)) [result] = await run([command], {db, confirm: location.host});
  if (name === 'select' && result.reply === 'OK') {
    selected = Number(argument);
    prompt.textContent = selected ? `[${selected}]>` : '>';
  }
  print(el('pre', {className: result.reply?.error ? 'bad' : ''}, lines(result.reply)), el('small', {}, micros(result.us)));
});

$('command').onkeydown = e => {
  const step = {ArrowUp: -1, ArrowDown: 1}[e.key];
  if (!step || !past.length) return;
  e.preventDefault();
  place = Math.min(past.length, Math.max(0, place + step));
  e.target.value = past[place] ?? '';
};

// syntax writes the arguments of COMMAND DOCS in the usual way: key [EX seconds | PX milliseconds] [field value ...]
function syntax(list, between = ' ') {
  return list.map(a => {
    let s = a.arguments ? syntax(a.arguments, a.type === 'oneof' ? ' | ' : ' ') : a.type === 'pure-token' ? '' : a.display_text ?? a.name;
    if (a.token) s = a.token + (s ? ' ' + s : '');
    if (a.flags?.includes('multiple')) s += ` [${s} ...]`;
    return a.flags?.includes('optional') ? `[${s}]` : a.type === 'oneof' && !a.token ? `<${s}>` : s;
  }).join(between);
}

const docs = {};
$('command').oninput = guarded(async () => {
  const [name, sub] = ($('command').value.match(/\S+/g) ?? []).map(w => w.toLowerCase());
  $('hint').textContent = '';
  if (!name || !/^[a-z_.-]+$/.test(name)) return;
  docs[name] ??= ask([['COMMAND', 'DOCS', name]]).then(r => plain(r[0])[name]);
  let about = await docs[name], title = name;
  if (!about || !$('command').value.trim().toLowerCase().startsWith(name)) return;
  if (about.subcommands) {
    const chosen = about.subcommands[`${name}|${sub}`];
    if (!chosen) return void ($('hint').textContent = `${name.toUpperCase()} ${Object.keys(about.subcommands).map(s => s.split('|')[1].toUpperCase()).join(' | ')}`);
    [about, title] = [chosen, `${name} ${sub}`];
  }
  $('hint').replaceChildren(el('b', {}, `${title.toUpperCase()} ${syntax(about.arguments ?? [])}`), el('br'), about.summary);
});

/* Views */

const refresh = {overview: [1200, look], keys: [10000, look], clients: [5000, async () => { await look(); await clients(); }], shell: [10000, look]};
let timer = 0, round = 0;

// show shows the view in the address, and keeps it up to date while the page is visible.
async function show() {
  const view = views.find(v => '#' + v === location.hash) ?? 'overview', own = ++round;
  clearTimeout(timer);
  for (const a of document.querySelectorAll('nav a')) a.hash === '#' + view ? a.setAttribute('aria-current', 'page') : a.removeAttribute('aria-current');
  if (document.hidden) return;
  const [pause, update] = refresh[view], turnTo = () => { for (const m of document.querySelectorAll('main')) m.hidden = m.id !== view; };
  let failed = false;
  if ($('login').hidden && nodes.length) turnTo();
  await guarded(async () => {
    if (!nodes.length || view === 'keys' || view === 'shell') await run([]); // the other views ask the server anyway
    if (own !== round) return;
    document.querySelector('header').hidden = false;
    turnTo();
    await update();
  })().catch(e => { failed = e; });
  if (own === round && $('login').hidden) timer = setTimeout(show, pause);
  if (failed) throw failed;
}
document.addEventListener('visibilitychange', show);
addEventListener('hashchange', show);

// The keys 1 to 4 choose a view, / moves to its input, Escape leaves the input.
addEventListener('keydown', e => {
  if (e.ctrlKey || e.metaKey || e.altKey || $('confirm').open || !$('login').hidden) return;
  if (e.key === 'Escape') document.activeElement.blur();
  if (e.target.matches('input, select')) return;
  if (views[e.key - 1]) location.hash = views[e.key - 1];
  if (e.key === '/') {
    e.preventDefault();
    const input = document.querySelector('main:not([hidden]) input');
    input?.focus();
    input?.select();
  }
});
show();
