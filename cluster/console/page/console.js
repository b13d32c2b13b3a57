'use strict';
// The console is a client of the server: everything that it shows is the reply to an ordinary command, with the rights of the user.
// Keys, values and names may contain anything. So they reach the page as text only, never as markup.
//
// This file has what all views use. The server joins it with the other scripts: see pageFiles in console.go.

const $ = id => document.getElementById(id);
const views = ['overview', 'keys', 'clients', 'shell'];

function el(tag, props, ...kids) {
  const e = document.createElement(tag);
  for (const [name, value] of Object.entries(props ?? {})) name in e ? e[name] = value : e.setAttribute(name, value);
  e.append(...kids);
  return e;
}

// refill replaces the children of an element. The focus moves to the new button with the same value, or else the same text.
function refill(box, ...kids) {
  const id = e => e.value || e.textContent, focused = box.contains(document.activeElement) && id(document.activeElement);
  box.replaceChildren(...kids);
  if (focused) [...box.querySelectorAll('button')].find(e => id(e) === focused)?.focus({preventScroll: true});
}

// rows fills a table. A cell is a text or an element; numbers are aligned to the right.
function rows(table, list, empty) {
  refill(table, ...list.map(cells => el('tr', {}, ...cells.map(c => el('td', {title: typeof c === 'string' ? c : ''}, c)))));
  if (!list.length && empty) table.append(el('tr', {}, el('td', {}, empty)));
}

/* Numbers and texts */

const scaled = (n, unit, names) => { let i = 0; for (; n >= unit && i < names.length - 1; i++) n /= unit; return (i && n < 9.95 ? n.toFixed(1) : Math.round(n)) + names[i]; };
const short = n => scaled(n, 1000, ['', 'k', 'M', 'G']);
const bytes = n => scaled(n, 1024, [' B', ' KB', ' MB', ' GB', ' TB']);
const micros = n => n < 1 ? '< 1 µs' : scaled(n, 1000, [' µs', ' ms', ' s']);
const clock = ms => new Date(ms).toTimeString().slice(0, 8);
const plural = (n, thing) => `${n.toLocaleString('en')} ${n === 1 ? thing : thing.replace(/try$/, 'trie') + 's'}`;
function lasting(s) {
  for (const [unit, name] of [[86400, 'day'], [3600, 'hour'], [60, 'minute']]) if (s >= 2 * unit) return plural(Math.floor(s / unit), name);
  return plural(Math.ceil(s), 'second');
}
const brief = ms => lasting(ms / 1000).replace(/ (.).*/, '$1');

const hex = (n, digits) => n.toString(16).padStart(digits, '0');
const hexEscape = c => '\\x' + hex(c.charCodeAt(0), 2);

// A byte string has one character for each byte, so it can hold any key or value. raw returns a text of a reply or of the user as a byte string.
const raw = v => v.bytes !== undefined ? atob(v.bytes) : v.replace(/[^\0-\x7f]+/g, s => Array.from(new TextEncoder().encode(s), b => String.fromCharCode(b)).join(''));

// decoded returns the text in a byte string, or null if it is not UTF-8.
const utf8 = new TextDecoder('utf-8', {fatal: true, ignoreBOM: true});
function decoded(value) {
  try {
    return /[\x80-\xff]/.test(value) ? utf8.decode(Uint8Array.from(value, c => c.charCodeAt(0))) : value;
  } catch {
    return null;
  }
}

// wire returns a byte string in the form that the API has for it, in commands and in replies.
const wire = value => decoded(value) ?? {bytes: btoa(value)};

// visible writes characters that are invisible or turn the line around as \x00 or \u202e. With lines it keeps line feeds and tabs.
const escapeOf = c => c < '\x80' ? {'\n': '\\n', '\r': '\\r', '\t': '\\t'}[c] ?? hexEscape(c) : '\\u' + hex(c.charCodeAt(0), 4);
const visible = (words, lines) => words.replace(/[\0-\x1f\x7f-\x9f\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g, c => lines && (c === '\n' || c === '\t') ? c : escapeOf(c));

// withEdges writes the white space at both ends of a text as escapes too.
function withEdges(words) {
  const inner = words.trim(), start = words.length - words.trimStart().length, spelled = s => s.replace(/./gs, escapeOf);
  return spelled(words.slice(0, start)) + inner + spelled(words.slice(start + inner.length));
}

// readable returns a byte string as a visible text, with \xff for each byte that is not part of a character.
const character = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[\x80-\xff]/g;
const readable = (value, lines) => visible(withEdges(decoded(value) ?? value.replace(character, s => s.length > 1 && decoded(s) || s.replace(/./gs, hexEscape))), lines);

// escaped is readable with the backslashes of the value doubled, so that no two values give the same text.
const doubled = value => value.replaceAll('\\', '\\\\');
const escaped = (value, lines) => readable(doubled(value), lines);

// marked returns the nodes that show an escaped text: each backslash of the value appears once, and the escapes are highlighted. A text with
// thousands of escapes is evidently binary, and highlighting them would take too long.
function marked(words) {
  const parts = words.split(/(\\\\|(?:\\(?:x..|u....|[nrt]))+)/), few = parts.length < 2000;
  const nodes = parts.map((part, j) => j % 2 === 0 ? part : part === '\\\\' ? '\\' : few ? el('mark', {}, part) : part);
  return few ? nodes.filter(n => n) : [nodes.join('')];
}

// clipped is readable, or another such function, for at most some bytes.
const clipped = (value, most, lines, spell = readable) => value.length <= most ? spell(value, lines)
  : `${spell(value.slice(0, most).replace(/[\xc2-\xf4][\x80-\xbf]{0,2}$/, ''), lines)} … (${bytes(value.length)})`;

// nodesOf returns the nodes that show a name or a value, or at most some bytes of it.
const nodesOf = (value, most, lines) => marked(clipped(value, most, lines, escaped));

// text returns a reply as a readable text.
function text(v, lines) {
  if (v === null || v === undefined) return '(nil)';
  if (v.bytes !== undefined) return readable(raw(v), lines);
  if (v.cut !== undefined) return `(${bytes(v.cut)}, too large to display)`;
  return v.error ?? visible(String(v), lines);
}

// plain turns maps into objects.
function plain(v) {
  if (Array.isArray(v)) return v.map(plain);
  return v?.map ? Object.fromEntries(v.map.map(([k, value]) => [text(k), plain(value)])) : v;
}

// fields reads lines such as "name:value" of INFO, or the words "name=value" of CLIENT LIST.
const fields = (list, sign) => Object.fromEntries(list.map(f => [f.slice(0, f.indexOf(sign)), f.slice(f.indexOf(sign) + 1)]));

/* The user's traces */

let forgetting = false;

// throughReload returns what the previous page in this tab has kept under a name. The next page gets the result of current.
function throughReload(name, current) {
  addEventListener('pagehide', () => {
    try {
      forgetting ? sessionStorage.clear() : sessionStorage[name] = JSON.stringify(current() ?? null);
    } catch { /* there is no room, so the next page begins without it */ }
  });
  try {
    return JSON.parse(sessionStorage[name]) ?? undefined;
  } catch { /* there is nothing, or the browser allows no storage */ }
}

// owner is the user whose data the page holds: '' if the server needs no login, and undefined while the page is clean.
let owner = throughReload('owner', () => owner);

// startOver replaces the page with a clean one. Its promise never settles, so the caller goes no further.
function startOver() {
  forgetting = document.body.hidden = true;
  location.reload();
  return new Promise(() => {});
}

/* The server */

class Refusal extends Error {
  constructor(status, message) { super(message); this.status = status; }
}

let inCluster = false; // the server has other nodes
let sharded = false; // each node leads other keys
let cookies = 0; // how often the cookie has changed; the answer to an earlier request has outdated rights

async function post(path, body, signal) {
  const cookie = cookies;
  const r = await fetch('api/' + path, {method: 'POST', body: JSON.stringify(body ?? {}), signal});
  const current = cookie === cookies, rights = r.headers.get('Duva-Changes'), user = r.headers.get('Duva-User') ?? '';
  if (current && owner !== undefined && (r.status === 401 || rights && user !== owner)) await startOver();
  if (!r.ok) throw new Refusal(r.status, (await r.text()).trim());
  if (r.status === 204) cookies++;
  if (current && rights) {
    showRights(owner = user, rights);
    $('version').textContent = r.headers.get('Duva-Version');
    inCluster = r.headers.has('Duva-Cluster');
    sharded = r.headers.get('Duva-Sharded') === 'true' || sharded;
  }
  return r;
}

// run runs commands and returns [{reply, us}]. where may have the id of a node, a db, and the confirmation of a dangerous command.
const run = async (commands, where) => (await post('run', {commands, ...where})).json();
const ask = async (commands, where) => (await run(commands, where)).map(r => r.reply);

// showRights shows who is logged in, and whether changes are allowed: "never", "locked", or the seconds for which they are.
let changes = 'locked';
function showRights(user, state) {
  changes = state;
  document.body.classList.toggle('unchangeable', state === 'never');
  $('logout').hidden = !user;
  $('logout').title = `Logged in as ${decodeURIComponent(user)}`;
  const open = Number(state) > 0, lock = $('lock');
  lock.hidden = false;
  lock.disabled = state === 'never';
  lock.ariaChecked = String(!open);
  $('unlocked').textContent = open ? `off for ${Math.ceil(state / 60)} min` : '';
  lock.title = open ? 'Turn read-only mode back on' : state === 'never' ? 'Changes are disabled by the http-console setting' : 'Turn off read-only mode to allow changes';
}

// confirmed asks a question and returns whether the answer is yes. If there is a word, the user must type it.
function confirmed(title, words, action, word) {
  const box = $('confirm'), [label] = box.getElementsByTagName('label'), [input] = box.getElementsByTagName('input'), yes = box.querySelector('.main');
  box.querySelector('h2').textContent = title;
  box.querySelector('p').textContent = words;
  label.hidden = !word;
  label.firstElementChild.textContent = `To continue, type the name of this server: ${word}`;
  input.value = '';
  yes.textContent = action;
  yes.disabled = !!word;
  input.oninput = () => { yes.disabled = input.value !== word; };
  input.onkeydown = e => { if (e.key === 'Enter') { e.preventDefault(); yes.click(); } };
  box.showModal();
  return new Promise(done => { // the event close comes later, and could answer the next question
    box.onsubmit = e => { e.preventDefault(); box.close(); done(e.submitter === yes); };
    box.oncancel = () => done(false);
  });
}

// unlock returns whether changes are allowed, and asks the user if they are not yet. note is about the command that waits.
async function unlock(note = '') {
  if (Number(changes) > 0) return true;
  if (!await confirmed('Allow changes?', `For the next 10 minutes, you can change data and settings, within your permissions. The console then becomes read-only again. ${note}`.trim(), 'Allow changes')) return false;
  await post('unlock');
  await run([]);
  return true;
}
$('lock').onclick = guarded(async () => { if (Number(changes) > 0) { await post('lock'); await run([]); } else await unlock(); });
$('logout').onclick = guarded(async () => { await post('logout'); startOver(); });

// complain shows an error in the visible view, until the user's next action there.
function complain(words) {
  const place = document.querySelector('main:not([hidden]) .trouble');
  if (place) place.textContent = words;
}
for (const type of ['click', 'submit']) addEventListener(type, e => e.target.closest('main :is(button, form)') && complain(''), true);

// guarded returns a function that shows the errors of f: a refusal with report, and a failure of the server in the health line.
function guarded(f, report = complain) {
  return async (...args) => {
    try {
      await f(...args);
    } catch (e) {
      if (e.status === 401) return login();
      if (e.status < 500) return report(e.message);
      say('critical', (e.status ? e.message.slice(0, 200) : `${location.host} is not responding`) + (looked ? `. The figures are from ${clock(looked)}.` : '. Retrying.'));
      if (!e.status && !(e instanceof TypeError) && e.name !== 'TimeoutError') throw e;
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
    $('refusal').textContent = error.status === 401 ? 'Wrong user name or password.' : error.status ? error.message : 'The server is not responding.';
    password.select();
  }
};
