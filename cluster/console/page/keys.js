// The search for keys, and the tree of their prefixes. Names are byte strings here: see raw.

const stride = {keys: 2000, looks: 1e6, millis: 3000}; // a search pauses when it has found or looked at so many keys, or after this time
const held = {keys: 50000, bytes: 16 << 20}; // a search ends when the page has so many names
const siblings = 100; // rows of a folder that appear at a time
const unfolded = 30; // up to this number of keys all folders are open at first

// search is {query, glob, pattern, part, prefix, type, db, total: keys of the database at its start, nodes: those still to be searched, scan: the command,
// cursor, count, looked, keys, bytes, about: type and TTL by key, folders: {open, rows} by prefix, notes, busy}
let search = null;

// goTo shows the view of the keys with a database.
function goTo(db) {
  kept = null;
  location.hash = 'keys';
  offerDatabases(db);
}

// link returns a button that opens a key of a reply.
const link = (key, db = 0) => el('button', {title: text(key), onclick: guarded(async () => { goTo(db); await open(raw(key), db); })}, ...nodesOf(raw(key), Infinity));

// seek shows the keys with a prefix.
function seek(prefix, db) {
  goTo(db);
  const {match, glob} = $('find').elements;
  glob.checked = readable(prefix) !== decoded(prefix); // only a pattern has escapes
  match.value = (glob.checked ? prefix.replace(/[^ -~]|[*?[\]\\]/g, hexEscape) : decoded(prefix)) + '*';
  startSearch();
}

// offerDatabases lists the databases that have keys, and selects one. The listed keys and the open one are always in that one.
// A user who may not count keys gets the usual sixteen.
function offerDatabases(db) {
  const select = $('find').elements.db, counts = databases();
  db ??= select.length ? Number(select.value) : Math.min(...counts?.size ? counts.keys() : [0]);
  const numbers = [...new Set([0, db, ...counts?.keys() ?? Array(16).keys()])].sort((a, b) => a - b);
  const titles = numbers.map(n => `db${n}` + (counts ? ` (${short(counts.get(n)?.keys ?? 0)})` : ''));
  if (titles.join() !== [...select.options].map(o => o.text).join()) select.replaceChildren(...numbers.map((n, i) => el('option', {value: n}, titles[i])));
  select.value = db;
  select.hidden = numbers.length < 2;
  if (item && item.db !== db) closeKey();
  if (search && search.db !== db) $('list').replaceChildren();
}

const keysIn = db => databases() ? databases().get(db)?.keys ?? 0 : null;

// kept is the search and the open key of the page before a reload, until resume has shown them.
let kept = throughReload('keys', () => kept ?? (search && {...inForm(), key: item?.key}));

function resume() {
  const {match, glob, type} = $('find').elements, {key, db} = kept;
  [match.value, glob.checked, type.value] = [kept.query, kept.glob, kept.type];
  kept = null;
  offerDatabases(db);
  return Promise.all([startSearch(), key !== undefined && guarded(open)(key, db)]);
}

// refreshKeys shows keys as soon as the view appears. It repeats a search that was short, so that the list of a small database stays true.
function refreshKeys() {
  if (kept) return resume();
  offerDatabases();
  const {db} = $('find').elements;
  if (!search || search.db !== Number(db.value)) return startSearch();
  const small = search.keys.size < stride.keys && (keysIn(search.db) ?? search.looked) <= 10 * stride.keys;
  if (small && !search.busy && isInForm(search)) return startSearch();
}

// parseQuery returns the pattern for SCAN. Unless the user asks for a glob, a query is literal: a prefix if a star follows, and otherwise a part of
// the name, in upper or lower case.
function parseQuery(query, glob) {
  const part = raw(query), literal = s => s.replace(/[*?[\]\\]/g, '\\$&'), prefix = part.slice(0, -1);
  if (!part) return {pattern: '*'};
  if (glob) return {pattern: part.replace(/\\(?:x([0-9a-fA-F]{2})|.)/gs, (all, digits) => digits ? literal(String.fromCharCode(parseInt(digits, 16))) : all)};
  if (part.endsWith('*')) return {pattern: literal(prefix) + '*', prefix};
  return {pattern: `*${literal(part).replace(/[a-z]/gi, c => `[${c.toLowerCase()}${c.toUpperCase()}]`)}*`, part};
}

// inForm returns the search in the form, and isInForm reports whether that is s.
function inForm() {
  const {match, glob, type, db} = $('find').elements;
  return {query: match.value, glob: glob.checked, type: type.value, db: Number(db.value)};
}
const isInForm = s => Object.entries(inForm()).every(([name, value]) => s?.[name] === value);

const newSearch = ({query, glob, type, db}) => ({query, glob, ...parseQuery(query, glob), type, db, total: keysIn(db), nodes: nodes.filter(n => n.here), scan: sharded ? 'CLUSTERSCAN' : 'SCAN',
  cursor: '0', count: 500, looked: 0, keys: new Set(), bytes: 0, about: new Map(), stale: new Map(), folders: new Map(), notes: new Set()});

let typing = 0;

function startSearch() {
  clearTimeout(typing);
  if (!nodes.some(n => n.alive)) return; // refreshKeys starts it when the server has answered
  offerDatabases();
  const old = search, same = isInForm(old);
  search = {...newSearch(inForm()), ...same && {stale: old.about, folders: old.folders, quiet: true}};
  if (!same && !purge) $('purged').textContent = '';
  return continueSearch();
}
$('find').onsubmit = e => { e.preventDefault(); startSearch(); };
$('find').oninput = e => {
  offerDatabases();
  clearTimeout(typing);
  typing = setTimeout(startSearch, e.target.name === 'match' ? 300 : 0);
};

const isFull = s => s.keys.size >= held.keys || s.bytes >= held.bytes;

function keep(s, key) {
  if (!s.keys.has(key)) s.bytes += key.length;
  s.keys.add(key);
}

// continueSearch takes one step of the search.
const continueSearch = guarded(async () => {
  const s = search, end = {keys: s.keys.size + stride.keys, looks: s.looked + stride.looks, time: performance.now() + stride.millis};
  s.busy = true;
  try {
    if (!s.quiet) summarize(s);
    if (s.part && !s.looked) await findExact(s);
    while (s === search && s.nodes.length && !isFull(s) && s.keys.size < end.keys && s.looked < end.looks && performance.now() < end.time) {
      await scanOnce(s);
      if (s === search && !s.quiet) summarize(s);
    }
  } catch (e) {
    if (e.status !== 400) throw e;
    s.notes.add(e.message); // for example, the user may not select the database
    s.nodes = [];
  } finally {
    s.busy = s.quiet = false;
    if (s === search) summarize(s);
  }
  if (s === search) await tree();
});
$('more').onclick = () => continueSearch();

// findExact finds the key whose whole name is the query at once, also among millions, and for a user who may not scan.
async function findExact(s) {
  const [type] = await ask([['TYPE', wire(s.part)]], {db: s.db});
  if (type === 'none' || type.error || s.type && s.type !== type) return;
  keep(s, s.part);
  if (s === search && !s.quiet) await tree();
}

// scanOnce asks one node for keys. While it finds few, it looks at more keys at a time, which the server does in small slices.
async function scanOnce(s) {
  const n = s.nodes[0], command = [s.scan, s.cursor, 'MATCH', wire(s.pattern), 'COUNT', String(s.count), ...s.type ? ['TYPE', s.type] : []];
  const {reply} = await runAt(n, command, {db: s.db});
  if (reply.cut && s.count > 1) {
    s.count = Math.ceil(s.count / 10);
    return;
  }
  if (reply.error && s.scan === 'CLUSTERSCAN') return scanEachNode(s);
  if (reply.error || reply.cut) {
    s.notes.add(`${sharded && !unlisted ? `Keys on ${n.name} are not listed` : 'The keys cannot be listed'}: ${reply.error ?? 'a key name is too long for the console'}`);
    s.cursor = '0';
  } else {
    for (const key of reply[1]) keep(s, raw(key));
    s.looked += s.count;
    s.count = reply[1].length < 100 ? Math.min(20000, 4 * s.count) : Math.min(s.count, Math.ceil(s.count * 1000 / reply[1].length));
    s.cursor = reply[0];
  }
  if (s.cursor === '0') s.nodes.shift();
}

// scanEachNode begins again with SCAN, because CLUSTERSCAN has failed: the user may not run it, the cluster is being upgraded, or a shard has no leader.
function scanEachNode(s) {
  Object.assign(s, {scan: 'SCAN', nodes: nodes.filter(n => n.alive), cursor: '0', looked: 0});
  if (unlisted) s.notes.add('Keys on other nodes are not listed, because this user is not allowed to run CLUSTER NODES.');
  for (const n of nodes.filter(n => !n.alive)) s.notes.add(`${n.name} is not responding, so keys in the shards that it still leads are not listed.`);
}

function summarize(s) {
  const all = s.pattern === '*' && !s.type, found = plural(s.keys.size, 'key'), complete = !s.nodes.length;
  const progress = s.total ? ` in about ${Math.min(99, Math.ceil(100 * s.looked / s.total))}% of ${short(s.total)}` : ' so far';
  let line = !complete ? (all && s.total > s.keys.size ? `${s.keys.size.toLocaleString('en')} of ${short(s.total)} keys` : found + progress) + (s.busy ? ' …' : '')
    : s.keys.size ? found : s.notes.size ? '' : all ? (keysIn(s.db) !== null && !databases().size ? 'The server has no keys.' : 'This database has no keys.') : 'No keys found.' + (!s.glob && /[*?[]/.test(s.prefix ?? s.part) ? ' To use wildcards, select Pattern.' : '');
  if (!complete && isFull(s)) line += '. The console cannot list more, so narrow your search.';
  $('found').textContent = line;
  $('gaps').textContent = [...s.notes].join('\n');
  $('more').hidden = complete || isFull(s) || s.busy;
  $('purge').hidden = !purge && complete && !s.keys.size;
  $('list').ariaBusy = String(s.busy);
}

// branches divides sorted keys with a common prefix into folders and single keys: [{prefix, keys}, ..., {key}, ...]. A colon or a slash ends the
// name of a folder. A folder has at least two keys, and its name goes as far as they all agree.
function branches(keys, from) {
  const folders = [], single = [], separator = /[:/]/g;
  for (let i = 0, j; i < keys.length; i = j) {
    separator.lastIndex = from;
    const first = keys[i], start = separator.test(first) ? first.slice(0, separator.lastIndex) : null;
    for (j = i + 1; start !== null && keys[j]?.startsWith(start);) j++;
    if (j === i + 1) {
      single.push({key: first});
      continue;
    }
    let common = start.length;
    while (common < first.length && first[common] === keys[j - 1][common]) common++;
    folders.push({prefix: first.slice(0, 1 + Math.max(first.lastIndexOf(':', common - 1), first.lastIndexOf('/', common - 1))), keys: keys.slice(i, j)});
  }
  const natural = new Intl.Collator('en', {numeric: true}).compare, name = b => (b.prefix ?? b.key).slice(from, from + 100);
  return [folders, single].flatMap(list => list.sort((a, b) => natural(name(a), name(b))));
}

// tree shows the keys that the search has found. Then it reads the type and the TTL of those that are visible.
async function tree() {
  const s = search, lines = [], leaves = new Map(), redraw = guarded(tree), keys = [...s.keys].sort();
  const line = (id, depth, props, name, ...rest) => {
    const row = el('li', {}, el('button', {value: id, ...props}, ...marked(name)), ...rest);
    row.style.setProperty('--depth', Math.min(depth, 12));
    lines.push(row);
    return row;
  };
  const level = (prefix, keys, depth) => {
    const list = branches(keys, prefix.length), state = s.folders.get(prefix) ?? {}, most = state.rows ?? siblings;
    for (const b of list.slice(0, most)) {
      const whole = b.prefix ?? b.key, name = clipped(whole.slice(prefix.length), 200, false, escaped) || '(empty)', title = clipped(whole, 1000);
      if (b.key !== undefined) {
        leaves.set(b.key, line('key ' + b.key, depth, {title, onclick: guarded(() => open(b.key, s.db))}, name, el('small'), el('span', {className: 'type'})));
        continue;
      }
      const isOpen = s.folders.get(b.prefix)?.open ?? (s.keys.size <= unfolded || list.length === 1), partial = s.nodes.length > 0;
      const onclick = () => { s.folders.set(b.prefix, {open: !isOpen}); redraw(); };
      line('folder ' + b.prefix, depth, {title, className: 'folder', ariaExpanded: String(isOpen), onclick}, name,
        partial ? el('button', {value: 'only ' + b.prefix, className: 'only', title: `Search for all keys that start with ${title}`, onclick: () => seek(b.prefix, s.db)}, 'only these') : '',
        el('small', {}, b.keys.length.toLocaleString('en') + (partial ? '+' : '')));
      if (isOpen) level(b.prefix, b.keys, depth + 1);
    }
    if (list.length <= most) return;
    line('rest ' + prefix, depth, {className: 'rest', onclick: () => { s.folders.set(prefix, {open: true, rows: most + siblings}); redraw(); }}, `${(list.length - most).toLocaleString('en')} more …`);
  };
  level('', keys, 0);

  const describe = () => {
    for (const [key, row] of leaves) {
      const {type, ttl} = s.about.get(key) ?? s.stale.get(key) ?? {}, [, time, badge] = row.children;
      if (!type) continue;
      time.textContent = ttl >= 0 ? brief(ttl) : '';
      time.title = ttl >= 0 ? `expires in ${lasting(ttl / 1000)}` : '';
      badge.textContent = type.error ? (type.error.startsWith('NOPERM') ? 'no access' : 'error') : type === 'none' ? 'gone' : typeName(type);
      badge.title = type.error ?? '';
      badge.className = 'type ' + (types[type] ? type : '');
    }
  };
  describe();
  refill($('list'), ...lines);
  markOpenKey();

  const unknown = [...leaves.keys()].filter(key => !s.about.has(key) && key.length <= 4096); // so that a request stays below its limit
  while (unknown.length && s === search) {
    const batch = unknown.splice(0, 60), replies = await ask(batch.flatMap(key => [['TYPE', wire(key)], ['PTTL', wire(key)]]), {db: s.db});
    batch.forEach((key, i) => s.about.set(key, {type: replies[2 * i], ttl: Number(replies[2 * i + 1])}));
    describe();
  }
}

function markOpenKey() {
  for (const row of $('list').children) row.ariaCurrent = String(item?.db === search.db && row.firstChild.value === 'key ' + item.key);
}

// noteKey updates the tree with the type and the TTL that a key has been seen with.
function noteKey(key, db, type, ttl) {
  if (search?.db !== db || !search.keys.has(key)) return;
  if (type === 'none') search.keys.delete(key);
  search.about.set(key, {type, ttl});
  summarize(search);
  return tree();
}

// The arrow keys move through the tree, and open and close folders.
$('list').onkeydown = e => {
  const row = e.target.closest('li'), next = {ArrowDown: row?.nextSibling, ArrowUp: row?.previousSibling}[e.key];
  if (next) next.firstChild.focus();
  else if (e.target.ariaExpanded === {ArrowRight: 'false', ArrowLeft: 'true'}[e.key]) e.target.click();
  else return;
  e.preventDefault();
};
