// The open key: its facts, and one page of its value.

const wholeBytes = 256 << 10; // a string up to this size is one page, and an element up to this size can be edited
const pageBytes = 64 << 10; // of a longer string
const pageRows = 100;
const fewRows = 10; // a page of large elements takes up to this many reads to get this many rows
const cellBytes = 1000; // of an element that a row shows

// types has, for each type, the command for its size, the command for count elements at a position, and the rows and the next position in
// its reply. A row has byte strings and numbers; a value that is too long is {cut: its length}.
const byCursor = name => ({page: (key, at, count) => [name, key, at || '0', 'COUNT', String(count)], next: r => r[0] === '0' ? null : r[0]});
const byIndex = (name, ...options) => ({
  page: (key, at, count) => [name, key, String(at), String(at + count - 1), ...options],
  next: (r, at, count, size) => at + count < size ? at + count : null,
});
const pairs = list => list.flatMap((v, i) => i % 2 ? [] : [[raw(v), raw(list[i + 1])]]);
const types = {
  __proto__: null,
  string: {size: 'STRLEN', ...byIndex('GETRANGE')},
  list: {size: 'LLEN', ...byIndex('LRANGE'), unit: 'element', columns: ['Index', 'Element'], rows: (r, at) => r.map((v, i) => [at + i, raw(v)])},
  zset: {size: 'ZCARD', ...byIndex('ZRANGE', 'WITHSCORES'), unit: 'member', columns: ['Score', 'Member'], rows: r => r.map(([member, score]) => [score, raw(member)])},
  hash: {size: 'HLEN', ...byCursor('HSCAN'), unit: 'field', columns: ['Field', 'Value'], rows: r => pairs(r[1])},
  set: {size: 'SCARD', ...byCursor('SSCAN'), unit: 'member', columns: ['Member'], rows: r => r[1].map(v => [raw(v)])},
  stream: {size: 'XLEN', page: (key, at, count) => ['XRANGE', key, at || '-', '+', 'COUNT', String(count)], next: (r, at, count) => r.length < count ? null : '(' + r.at(-1)[0],
    unit: 'entry', columns: ['Id', 'Fields'], rows: r => r.map(([id, fields]) => [id, pairs(fields).map(f => f.join(': ')).join('\n')])},
};

const typeName = type => types[type]?.label ?? type;

// item is the open key: {key, db, type, ttl, size, memory, count: elements of a page, trail: the positions of the pages up to the present one, next,
// and for a string its page as value, and the form in which it is shown}
let item = null;

// open shows a key. After an edit it gets the trail and the form that it had.
async function open(key, db, {trail = [0], form} = {}) {
  const i = {key, db, trail, form}, again = item?.key === key && item.db === db, name = wire(key);
  item = i;
  if (search) markOpenKey();
  $('key').textContent = clipped(key, cellBytes) || '(empty name)';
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
    if (Array.isArray(groups)) facts.push(...plain(groups).slice(0, 20).map(g => `group ${text(g.name)}: ${short(g.pending)} not acknowledged${g.lag ? `, ${short(g.lag)} not read` : ''}`));
    $('facts').replaceChildren(el('span', {className: 'type ' + (types[type] ? type : '')}, typeName(type)), ' ', facts.filter(f => f).join(' · '));
    $('actions').hidden = false;
    $('change').hidden = true;
    i.count = type === 'string' ? (size > wholeBytes ? pageBytes : wholeBytes) : memory > 0 ? Math.max(1, Math.min(pageRows, Math.floor(wholeBytes * size / memory))) : pageRows;
    if (!types[type] || size?.error) showInstead(size?.error ?? `This page cannot show values of the type ${type}.`);
    else await turnPage(trail);
  }
  if (i === item) $('item').ariaBusy = 'false';
  await noteKey(key, db, type, i.ttl);
}
$('reload').onclick = guarded(() => open(item.key, item.db, item));

function clearValue(facts) {
  $('facts').textContent = facts;
  $('value').replaceChildren();
  $('actions').hidden = $('form').hidden = $('pages').hidden = true;
}

function showInstead(words) {
  $('value').replaceChildren(el('p', {className: 'quiet'}, words));
  $('form').hidden = $('pages').hidden = true;
}

// turnPage shows the page at the end of a trail. The page holds one at a time, however large the value is.
async function turnPage(trail) {
  if (types[item.type].show) return types[item.type].show(item, trail);
  const i = item, turn = i.turn = {}, at = trail.at(-1), page = await readPage(i, at);
  for (let reads = 1; reads < fewRows && page.rows?.length < fewRows && page.next !== null && i === item; reads++) {
    const {rows, next} = await readPage(i, page.next);
    if (!rows) break; // the next page shows the error
    Object.assign(page, {rows: [...page.rows, ...rows], next});
  }
  if (i !== item || turn !== i.turn) return;
  if (page.error) return showInstead(page.error);
  if (trail.length > 1 && page.next === null && !(page.rows ?? page.value).length) return turnPage(trail.slice(0, -1)); // the value ends before this page
  const moved = at !== i.trail.at(-1);
  Object.assign(i, {trail, next: page.next, value: page.value});
  page.rows ? showRows(i, page.rows) : showString(i);
  if (moved) $('value').scrollTop = 0;
  $('change').hidden = false;
  $('change').textContent = i.type !== 'string' ? 'Add' : i.size > wholeBytes ? 'Edit this part' : 'Edit';
  $('pages').hidden = trail.length === 1 && page.next === null;
  $('back').disabled = trail.length === 1;
  $('rest').disabled = page.next === null;
  $('place').textContent = i.type === 'string' ? `bytes ${at.toLocaleString('en')} to ${(at + page.value.length - 1).toLocaleString('en')}` : `page ${trail.length}`;
}
$('back').onclick = guarded(() => turnPage(item.trail.slice(0, -1)));
$('rest').onclick = guarded(() => turnPage([...item.trail, item.next]));

// readPage returns {value or rows, next} or {error}. If the reply is too long, it asks for fewer elements.
async function readPage(i, at) {
  const type = types[i.type], name = wire(i.key), one = async command => (await ask([command], {db: i.db}))[0];
  let count = i.count, reply = await one(type.page(name, at, count));
  while (reply.cut && count > 1 && i.type !== 'hash') reply = await one(type.page(name, at, count = Math.ceil(count / 10)));
  if (reply.cut && i.type === 'hash') return readLargeFields(i, at);
  if (reply.cut && (i.type === 'list' || i.type === 'zset')) return {rows: [[i.type === 'list' ? at : '', reply]], next: type.next(reply, at, 1, i.size)};
  if (reply.error || reply.cut) return {error: reply.error ?? `The next ${type.unit} has ${bytes(reply.cut)}, which is too long for this page.`};
  const next = type.next(reply, at, count, i.size);
  if (!type.rows) return {value: raw(reply), next};
  const rows = type.rows(reply, at);
  if (i.type === 'hash') await addDeadlines(i, rows);
  return {rows, next};
}

// readLargeFields reads a page of a hash field by field, and leaves out the values that are too long.
async function readLargeFields(i, at) {
  const name = wire(i.key), [reply] = await ask([i.size <= pageRows ? ['HKEYS', name] : [...types.hash.page(name, at, 10), 'NOVALUES']], {db: i.db});
  if (reply.error || reply.cut) return {error: 'The next fields are too long for this page.'};
  const [cursor, names] = i.size <= pageRows ? ['0', reply] : reply, rows = [];
  for (const field of names) {
    const [length] = await ask([['HSTRLEN', name, field]], {db: i.db});
    const [value] = length > wholeBytes ? [{cut: length}] : await ask([['HGET', name, field]], {db: i.db});
    if (value?.error || i !== item) return {error: value?.error ?? 'Another key is open.'};
    if (value !== null) rows.push([raw(field), value.cut ? value : raw(value)]);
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
  const {columns} = types[i.type], cell = v => typeof v === 'string' ? clipped(v, cellBytes, true) : text(v);
  $('form').hidden = true;
  $('value').replaceChildren(el('table', {className: 'of-' + i.type}, el('tr', {}, ...columns.map(c => el('th', {}, c)), el('th')),
    ...rows.map(row => el('tr', {}, ...row.map(v => el('td', {}, cell(v))),
      el('td', {}, row.ttl >= 0 ? el('small', {title: `expires in ${lasting(row.ttl / 1000)}`}, brief(row.ttl)) : '', ...rowActions(i, row))))));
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
  const forms = {...tokens && {JSON: () => jsonView(tokens)}, Text: () => [readable(i.value, true)], Hex: () => [hexView(i.value, i.trail.at(-1))]};
  i.shown = forms[i.form] ? i.form : tokens ? 'JSON' : words === null || words.includes('\0') ? 'Hex' : 'Text';
  $('value').replaceChildren(i.value ? el('pre', {}, ...forms[i.shown]()) : el('p', {className: 'quiet'}, 'The string is empty.'));
  $('form').hidden = false;
  $('form').replaceChildren(...Object.keys(forms).map(f => el('button', {ariaPressed: String(f === i.shown), onclick: () => { i.form = f; showString(i); }}, f)));
}
