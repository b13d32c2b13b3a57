// The open key: its facts, and one page of its value.

const wholeBytes = 256 << 10; // a string up to this size is one page, and an element up to this size can be edited
const pageBytes = 64 << 10; // of a longer string
const pageRows = 100;
const searchedRows = 1000; // that a search reads at a time
const fewRows = 10; // a page of large elements takes up to this many reads to get this many rows
const cellBytes = 1000; // of an element that a row shows

// types has, for each type, the command for its size, the command for count elements at a position, and the rows and the next position in
// its reply. A row has byte strings, numbers, and the fields of a stream entry as pairs; a value that is too long is {cut: its length}.
// hint says what a search looks at.
const byCursor = name => ({page: (key, at, count, match) => [name, key, at || '0', 'COUNT', String(count), ...match ? ['MATCH', wire(match)] : []],
  next: r => r[0] === '0' ? null : r[0]});
const byIndex = (name, ...options) => ({
  page: (key, at, count) => [name, key, String(at), String(at + count - 1), ...options],
  next: (r, at, count, size) => at + count < size ? at + count : null,
});
const pairs = list => list.flatMap((v, i) => i % 2 ? [] : [[raw(v), raw(list[i + 1])]]);

// entries is the row of types for a command that reads a stream from one end to the other.
const timeIn = id => (ms => ms > 1e11 && ms < 1e14 ? `${new Date(ms).toLocaleDateString('sv')} ${clock(ms)}` : '')(parseInt(id)); // clients may choose other ids than times
const afterLastID = (r, at, count) => r.length < count ? null : '(' + r.at(-1)[0];
const entries = (name, first, last) => ({size: 'XLEN', page: (key, at, count) => [name, key, at || first, last, 'COUNT', String(count)], next: afterLastID, unit: 'entry',
  hint: 'Part of an ID, time or field', columns: ['ID', 'Time', 'Fields'], rows: r => r.map(([id, fields]) => [id, timeIn(id), pairs(fields)])});
const fieldLines = (fields, spell = String) => fields.map(f => f.map(s => spell(s)).join(': ')).join('\n');

// pendingEntries is such a row for the entries that a group has received and not acknowledged.
const pendingEntries = group => ({page: (key, at, count) => ['XPENDING', key, group, at || '-', '+', String(count)], next: afterLastID, unit: 'pending entry', fixed: true,
  hint: 'Part of an ID, time or consumer', columns: ['ID', 'Time', 'Consumer', 'Idle', 'Deliveries'],
  rows: r => r.map(([id, consumer, idle, deliveries]) => [id, timeIn(id), raw(consumer), lasting(idle / 1000), deliveries])});

const lastIndex = '18446744073709551614'; // of an array

const types = {
  __proto__: null,
  string: {size: 'STRLEN', ...byIndex('GETRANGE')},
  list: {size: 'LLEN', ...byIndex('LRANGE'), unit: 'element', hint: 'Part of an element, or a prefix and *', columns: ['Index', 'Element'], rows: (r, at) => r.map((v, i) => [at + i, raw(v)])},
  zset: {size: 'ZCARD', ...byIndex('ZRANGE', 'WITHSCORES'), unit: 'member', hint: 'Part of a member, or a prefix and *', columns: ['Score', 'Member'], rows: r => r.map(([member, score]) => [score, raw(member)])},
  hash: {size: 'HLEN', ...byCursor('HSCAN'), unit: 'field', hint: 'Part of a field or value, or a field prefix and *', columns: ['Field', 'Value'], rows: r => pairs(r[1])},
  set: {size: 'SCARD', ...byCursor('SSCAN'), unit: 'member', hint: 'Part of a member, or a prefix and *', columns: ['Member'], rows: r => r[1].map(v => [raw(v)])},
  stream: entries('XREVRANGE', '+', '-'),
  array: {size: 'ARCOUNT', page: (key, at, count) => ['ARSCAN', key, String(at), lastIndex, 'LIMIT', String(count)], unit: 'element', fixed: true,
    next: (r, at, count) => r.length < count || r.at(-1)[0] === lastIndex ? null : String(BigInt(r.at(-1)[0]) + 1n),
    hint: 'Part of an element, or a prefix and *', columns: ['Index', 'Element'], rows: r => r.map(([index, v]) => [index, raw(v)])},
};

const typeName = type => types[type]?.label ?? type;

// layoutOf returns the row of types for the open key. A stream has one for each of its forms.
const layoutOf = i => i.layouts?.[i.form] ?? types[i.type];

// item is the open key: {key, db, type, ttl, size, memory, fitting: elements that a reply can hold, count: those of a page, trail: the positions of the pages up to the present one, next,
// query: the search within the value, for a string its page as value, and for a string or stream the form in which it is shown}
let item = null;

// open shows a key. After an edit it gets the trail, the form and the query that it had.
async function open(key, db, {trail = [0], form, query = '', glob} = {}) {
  if (!query) $('within').firstElementChild.value = '';
  const i = {key, db, trail, form, query, glob}, again = item?.key === key && item.db === db, name = wire(key);
  offerDatabases(db);
  item = i;
  if (search) markOpenKey();
  $('key').replaceChildren(...key ? nodesOf(key, cellBytes) : ['(empty name)']);
  $('item').ariaBusy = 'true';
  $('trouble').textContent = '';
  if (!again) {
    if (innerWidth <= 900) $('item').scrollIntoView();
    clearValue('');
  }
  const [type, ttl, memory, encoding] = await ask([['TYPE', name], ['PTTL', name], ['MEMORY', 'USAGE', name], ['OBJECT', 'ENCODING', name]], {db});
  const [size, groups] = types[type]?.size ? await ask([[types[type].size, name], ['XINFO', 'GROUPS', name]].slice(0, type === 'stream' ? 2 : 1), {db}) : [];
  if (i !== item) return;
  Object.assign(i, {type, ttl: Number(ttl), size, memory});
  if (type === 'none' || type.error) {
    clearValue(type.error ?? 'This key does not exist.');
  } else {
    const facts = [size >= 0 && (type === 'string' ? bytes(size) : plural(size, types[type].unit)), memory > 0 && `${bytes(memory)} of memory`,
      i.ttl >= 0 ? `expires in ${lasting(i.ttl / 1000)}` : i.ttl === -1 && 'no expiry', typeof encoding === 'string' && encoding !== type && !types[type]?.show && encoding];
    const listed = Array.isArray(groups) ? plain(groups).slice(0, 20) : [];
    facts.push(...listed.map(g => `group ${text(g.name)}: ${short(g.pending)} pending${g.lag ? `, ${short(g.lag)} unread` : ''}`));
    $('facts').replaceChildren(el('span', {className: 'type ' + (types[type] ? type : '')}, typeName(type)), ' ', facts.filter(f => f).join(' · '));
    $('actions').hidden = false;
    $('change').hidden = true;
    i.fitting = memory > 0 ? Math.max(1, Math.floor(wholeBytes * size / memory)) : pageRows;
    i.count = type === 'string' ? (size > wholeBytes ? pageBytes : wholeBytes) : Math.min(pageRows, i.fitting);
    if (type === 'stream') i.layouts = {Newest: types.stream, Oldest: entries('XRANGE', '-', '+'), ...Object.fromEntries(listed.map(g => [`Pending in ${clipped(raw(g.name), 40)}`, pendingEntries(g.name)]))};
    $('within').hidden = !types[type]?.hint;
    if (!types[type] || size?.error) showInstead(size?.error ?? `The console cannot display values of type ${type}.`);
    else await turnPage(trail);
  }
  if (i === item) $('item').ariaBusy = 'false';
  await noteKey(key, db, type, i.ttl);
}
$('reload').onclick = guarded(() => open(item.key, item.db, item));

function closeKey() {
  item = null;
  $('key').textContent = 'No key selected';
  $('trouble').textContent = '';
  clearValue('Select a key to see its value.');
}

function clearValue(facts) {
  $('facts').textContent = facts;
  $('value').replaceChildren();
  $('actions').hidden = $('form').hidden = $('pages').hidden = $('within').hidden = true;
}

function showInstead(words) {
  $('value').replaceChildren(el('p', {className: 'quiet'}, words));
  $('form').hidden = $('pages').hidden = true;
  if (item.layouts) offerLayouts(item); // the user may have the right to another one
}

// turnPage shows the page at the end of a trail. The page holds one at a time, however large the value is.
async function turnPage(trail) {
  if (types[item.type].show) return types[item.type].show(item, trail);
  const i = item, turn = i.turn = {}, at = trail.at(-1), end = performance.now() + stride.millis, page = await readPage(i, at);
  const lacksRows = reads => i.query ? page.rows.length < pageRows && performance.now() < end : page.rows.length < fewRows && reads < fewRows;
  for (let reads = 1; page.rows && lacksRows(reads) && page.next !== null && i === item && turn === i.turn; reads++) {
    const {rows, next} = await readPage(i, page.next);
    if (!rows) break; // the next page shows the error
    Object.assign(page, {rows: [...page.rows, ...rows], next});
  }
  if (i !== item || turn !== i.turn) return;
  if (page.error) return showInstead(page.error);
  if (!i.query && trail.length > 1 && page.next === null && !(page.rows ?? page.value).length) return turnPage(trail.slice(0, -1)); // the value ends before this page
  const moved = at !== i.trail.at(-1);
  Object.assign(i, {trail, next: page.next, value: page.value});
  page.rows ? showRows(i, page.rows) : showString(i);
  if (moved) $('value').scrollTop = 0;
  $('change').hidden = !!types[i.type].fixed;
  $('change').textContent = i.type !== 'string' ? 'Add' : i.size > wholeBytes ? 'Edit this part' : 'Edit';
  $('pages').hidden = trail.length === 1 && page.next === null;
  $('back').disabled = trail.length === 1;
  $('rest').disabled = page.next === null;
  $('place').textContent = i.type === 'string' ? `bytes ${at.toLocaleString('en')} to ${(at + page.value.length - 1).toLocaleString('en')}` : `page ${trail.length}${i.query && page.next !== null ? '; click Next to keep searching' : ''}`;
}
$('back').onclick = guarded(() => turnPage(item.trail.slice(0, -1)));
$('rest').onclick = guarded(() => turnPage([...item.trail, item.next]));

// restart shows the first page of the open key with another query or form.
const restart = guarded(change => {
  if (!item?.type || $('within').hidden) return;
  $('value').replaceChildren(el('p', {className: 'quiet'}, Object.assign(item, change, {trail: [0]}).query ? 'Searching …' : ''));
  $('pages').hidden = true;
  return turnPage([0]);
});
let typingWithin = 0;
$('within').oninput = $('within').onsubmit = e => {
  e.preventDefault();
  clearTimeout(typingWithin);
  typingWithin = setTimeout(() => restart({query: $('within')[0].value, glob: $('within')[1].checked}), e.type === 'input' ? 300 : 0);
};

// searchIn returns the pattern with which the server finds the rows of a query, or else the test with which the page does. The server can
// only search the members of a set and the fields of a hash. A row that is too long to be read may match, so it is shown.
function searchIn(i) {
  if (!i.query) return {passes: () => true};
  const {pattern, part} = parseQuery(i.query, i.glob);
  if (i.type === 'set' || i.type === 'hash' && !part) return {match: pattern, passes: () => true};
  const glob = globTest(pattern);
  return {passes: row => row.some(cell => cell.cut || (Array.isArray(cell) ? glob(fieldLines(cell)) : typeof cell === 'string' && glob(cell)))};
}

// globTest returns the test of a byte string for a pattern of MATCH. It looks for the pieces between the stars one after the other,
// because a single regular expression with several stars could take very long.
function globTest(pattern) {
  const literal = c => hexEscape(c.at(-1)), members = list => list.replace(/\\.|./gs, (c, at) => c === '-' || c === '^' && !at ? c : literal(c));
  const pieces = [''];
  for (const [token, list] of pattern.matchAll(/\[((?:\\.|[^\]])*)\]|\\.|./gs)) {
    if (token === '*') pieces.push('');
    else pieces[pieces.length - 1] += token === '?' ? '.' : list === undefined ? literal(token) : `[${members(list).replace(/(\\x..)-(\\x..)/g, (_, a, b) => [a, b].sort().join('-'))}]`;
  }
  const tests = pieces.map((piece, j) => new RegExp((j ? '' : '^') + piece + (piece && j === pieces.length - 1 ? '$' : ''), 'gs'));
  return (value, from = 0) => tests.every(test => {
    test.lastIndex = from;
    return test.test(value) && (from = test.lastIndex, true);
  });
}

// readPage returns {value or rows, next} or {error}. If the reply is too long, it asks for fewer elements.
async function readPage(i, at) {
  const type = layoutOf(i), name = wire(i.key), {match, passes} = searchIn(i);
  let count = i.query ? Math.min(searchedRows, i.fitting) : i.count;
  const read = async () => (await ask([type.page(name, at, count, match)], {db: i.db}))[0];
  let reply = await read();
  while (reply.cut && count > 1 && i.type !== 'hash') {
    count = Math.ceil(count / 10);
    reply = await read();
  }
  if (reply.cut && i.type === 'hash') return readLargeFields(i, at, match, passes);
  if (reply.cut && (i.type === 'list' || i.type === 'zset')) return {rows: [[i.type === 'list' ? at : '', reply]], next: type.next(reply, at, 1, i.size)};
  if (reply.error || reply.cut) return {error: reply.error ?? `The next ${type.unit} is ${bytes(reply.cut)}, which is too large for the console.`};
  const next = type.next(reply, at, count, i.size);
  if (!type.rows) return {value: raw(reply), next};
  const rows = type.rows(reply, at).filter(passes);
  if (i.type === 'hash') await addDeadlines(i, rows);
  return {rows, next};
}

// readLargeFields reads a page of a hash field by field, and leaves out the values that are too long.
async function readLargeFields(i, at, match, passes) {
  const name = wire(i.key), few = i.size <= pageRows && !match;
  const [reply] = await ask([few ? ['HKEYS', name] : [...types.hash.page(name, at, 10, match), 'NOVALUES']], {db: i.db});
  if (reply.error || reply.cut) return {error: 'The next fields are too large for the console.'};
  const [cursor, names] = few ? ['0', reply] : reply, rows = [];
  for (const field of names) {
    const [length] = await ask([['HSTRLEN', name, field]], {db: i.db});
    const [value] = length > wholeBytes ? [{cut: length}] : await ask([['HGET', name, field]], {db: i.db});
    if (value?.error || i !== item) return {error: value?.error ?? 'Another key is open.'};
    const row = value !== null && [raw(field), value.cut ? value : raw(value)];
    if (row && passes(row)) rows.push(row);
  }
  await addDeadlines(i, rows);
  return {rows, next: cursor === '0' ? null : cursor};
}

// addDeadlines gives the rows of a hash the TTL of their fields.
async function addDeadlines(i, rows) {
  const asked = rows.filter(row => row[0].length <= cellBytes).slice(0, 5 * pageRows);
  if (!asked.length) return;
  const [ttls] = await ask([['HPTTL', wire(i.key), 'FIELDS', String(asked.length), ...asked.map(row => wire(row[0]))]], {db: i.db});
  if (Array.isArray(ttls)) asked.forEach((row, j) => { row.ttl = Number(ttls[j]); });
}

function showRows(i, rows) {
  const {columns, hint, unit} = layoutOf(i), spell = v => clipped(v, cellBytes, true, escaped);
  const cell = v => marked(typeof v === 'string' ? spell(v) : Array.isArray(v) ? fieldLines(v, spell) : text(v));
  $('form').hidden = true;
  if (i.layouts) offerLayouts(i);
  $('within').firstElementChild.placeholder = hint;
  const nothing = !i.query ? `There is no ${unit}.` : `No ${i.trail.length > 1 ? 'other ' : ''}${unit} found${i.next === null ? '' : ' so far'}.`;
  if (!rows.length) return $('value').replaceChildren(el('p', {className: 'quiet'}, nothing));
  $('value').replaceChildren(el('table', {className: 'of-' + i.type}, el('tr', {}, ...columns.map(c => el('th', {}, c)), el('th')),
    ...rows.map(row => el('tr', {}, ...row.map(v => el('td', {}, ...cell(v))),
      el('td', {}, row.ttl >= 0 ? el('small', {title: `expires in ${lasting(row.ttl / 1000)}`}, brief(row.ttl)) : '', ...rowActions(i, row))))));
}

// offerLayouts shows the forms of a stream.
function offerLayouts(i) {
  $('form').hidden = false;
  refill($('form'), ...Object.entries(i.layouts).map(([form, layout]) => el('button', {ariaPressed: String(layout === layoutOf(i)), onclick: () => restart({form})}, form)));
}

// jsonTokens returns the tokens of a JSON object or array, or null for any other text. It never converts a token, so numbers keep their digits,
// strings their escapes, and objects the order and the duplicates of their names.
function jsonTokens(words) {
  if (!/^\s*[[{]/.test(words)) return null;
  try {
    JSON.parse(words);
  } catch {
    return null;
  }
  return words.match(/"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}:,]|[^\s"[\]{}:,]+/g);
}

// indented returns the tokens with the space between them. Beyond 20 levels the lines move no further to the right.
function indented(tokens) {
  let depth = 0;
  const opens = t => t === '{' || t === '[', closes = t => t === '}' || t === ']', line = () => '\n' + '  '.repeat(Math.min(depth, 20));
  return tokens.map((t, j) => {
    const begins = opens(t) && !closes(tokens[j + 1]), ends = closes(t) && !opens(tokens[j - 1]);
    depth += begins - ends;
    return begins || t === ',' ? t + line() : ends ? line() + t : t === ':' ? ': ' : t;
  });
}

function jsonView(tokens) {
  const parts = indented(tokens).map(part => visible(part, true));
  if (parts.length > 10000) return [parts.join('')]; // colours would take too long
  return parts.map((part, j) => /^["\w-]/.test(part) ? el('span', {className: parts[j + 1] === ': ' ? 'name' : part[0] === '"' ? 'quoted' : 'number'}, part) : part);
}

function hexView(value, offset) {
  return (value.match(/.{1,16}/gs) ?? []).map((line, j) =>
    `${hex(offset + 16 * j, 6)}  ${Array.from(line, c => hex(c.charCodeAt(0), 2)).join(' ').padEnd(47)}  ${line.replace(/[^ -~]/g, '.')}`).join('\n');
}

// showString shows a string as indented JSON, as text or in hexadecimal.
function showString(i) {
  const whole = i.size <= wholeBytes, words = decoded(whole ? i.value : i.value.replace(/^[\x80-\xbf]{1,3}|[\xc2-\xf4][\x80-\xbf]{0,3}$/g, '')); // a page may divide characters
  const tokens = whole && words !== null ? jsonTokens(words) : null;
  const forms = {...tokens && {JSON: () => jsonView(tokens)}, Text: () => nodesOf(i.value, Infinity, true), Hex: () => [hexView(i.value, i.trail.at(-1))]};
  i.shown = forms[i.form] ? i.form : tokens ? 'JSON' : words === null || words.includes('\0') ? 'Hex' : 'Text';
  $('value').replaceChildren(i.value ? el('pre', {}, ...forms[i.shown]()) : el('p', {className: 'quiet'}, 'The string is empty.'));
  $('form').hidden = false;
  refill($('form'), ...Object.keys(forms).map(f => el('button', {ariaPressed: String(f === i.shown), onclick: () => { i.form = f; showString(i); }}, f)));
}
