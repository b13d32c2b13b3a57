// Changes of whole keys: a new key, a copy, another name, and the deletion of all keys of a search.

// showKey shows a key that has just got its name, also in the tree.
const showKey = (key, db) => Promise.all([open(key, db), startSearch()]);

const nameInput = (title, key) => bytesInput(title, key, 1);

function checkedName(key) {
  if (!key) throw new Objection('The key needs a name.');
  return key;
}

/* A new key */

// A key cannot be empty. firstValues has, for each type, the inputs for its first element, and the command that creates it.
const fieldAndValue = () => [bytesInput('Field', '', 1), bytesInput('Value', '', 5)];
const firstValues = {
  string: [() => [bytesInput('Value', '', 5)], (key, value) => ['SET', key, wire(value), 'NX']],
  hash: [fieldAndValue, (key, field, value) => ['HSET', key, wire(field), wire(value)]],
  list: [() => [bytesInput('Element', '', 5)], (key, value) => ['RPUSH', key, wire(value)]],
  set: [() => [bytesInput('Member', '', 3)], (key, member) => ['SADD', key, wire(member)]],
  zset: [() => [lineInput('Score', '0'), bytesInput('Member', '', 3)], (key, score, member) => ['ZADD', key, checkedScore(score), wire(member)]],
  stream: [fieldAndValue, (key, field, value) => ['XADD', key, '*', wire(field), wire(value)]],
  JSON: [() => [bytesInput('Document', '{}', 5)], (key, words) => ['JSON.SET', key, '$', wire(words), 'NX']],
  bloom: [() => [bytesInput('Item', '', 3)], (key, value) => ['BF.ADD', key, wire(value)]],
};

// firstValueInput is the choice of a type, with the inputs of that type. It reads a function that returns the command for a key.
function firstValueInput() {
  const select = el('select', {ariaLabel: 'Type'}, ...Object.keys(firstValues).map(type => el('option', {}, type))), box = el('div');
  let inputs;
  select.oninput = () => box.replaceChildren(...(inputs = firstValues[select.value][0]()).map(input => input.node));
  select.oninput();
  return {node: el('div', {}, el('span', {}, 'Type'), select, box), read: () => key => firstValues[select.value][1](key, ...inputs.map(input => input.read()))};
}

$('create').onclick = guarded(async () => {
  const i = {key: '', db: 0, type: 'none'}, shown = String(inForm().db);
  const inputs = [nameInput('Name', ''), lineInput('Database', shown), firstValueInput(), lineInput('Time to live', '', '90, 15m, 1d 12h, or empty for none')];
  const plan = (key, db, creation, ttl) => {
    Object.assign(i, {key: checkedName(key), db: checkedDatabase(db)});
    const command = creation(wire(key));
    if (!ttl) return {commands: [command]};
    const seconds = String(secondsIn(ttl));
    return {commands: command[0] === 'SET' ? [[...command, 'EX', seconds]] : [command, ['EXPIRE', wire(key), seconds]]};
  };
  if (await unlock() && await edited(i, 'New key', inputs, plan)) await showKey(i.key, i.db);
});

function checkedDatabase(words) {
  if (!/^\d{1,9}$/.test(words)) throw new Objection('The database must be a number, such as 0.');
  return Number(words);
}

/* A copy, or another name */

// copyKey asks for the new name of the open key, or for the name and the database of its copy.
async function copyKey(i, rename) {
  let to;
  const inputs = rename ? [nameInput('New name', i.key)] : [nameInput('Name of the copy', i.key), lineInput('Database', String(i.db))];
  const plan = (key, db = String(i.db)) => {
    to = {key: checkedName(key), db: checkedDatabase(db)};
    if (to.key === i.key && to.db === i.db) throw new Objection(rename ? 'The key already has this name.' : 'Choose another name or another database.');
    return {path: 'copy', body: {db: i.db, key: wire(i.key), toDB: to.db, to: wire(to.key), rename}};
  };
  const note = i.ttl >= 0 ? `The ${rename ? 'key keeps its' : 'copy gets the same'} TTL.` : '';
  if (await edited(i, rename ? 'Rename the key' : 'Copy the key', inputs, plan, note)) await showKey(to.key, to.db);
}
$('rename').onclick = action(i => copyKey(i, true));
$('copy').onclick = action(i => copyKey(i, false));

/* All keys of a search */

const deletedAtOnce = {keys: 1000, bytes: 150000}; // in a request; JSON may need six times as many bytes
let purge = null; // the deletion under way: a search with {deleted, failed, error, stopped}

// keysOf describes the keys of a search in words.
function keysOf(s) {
  const names = s.part ? ` whose names contain “${readable(s.part)}” (ignoring case)` : s.prefix ? ` whose names start with “${readable(s.prefix)}”`
    : s.pattern === '*' ? '' : ` that match ${readable(s.pattern)}`;
  return `${s.type ? typeName(s.type) + ' ' : ''}keys in database ${s.db}${names}`;
}

$('purge').onclick = guarded(async () => {
  if (purge) return purge.stopped = true;
  if (!isInForm(search)) startSearch(); // the user has just typed
  const s = search;
  if (!await unlock()) return;
  const found = `The search found ${plural(s.keys.size, 'key')}${s.nodes.length ? ' so far, and there may be many more' : ''}.`;
  const words = `All ${keysOf(s)} will be permanently deleted. ${found}${await originWarning()}`;
  const everything = /^\*+$/.test(s.pattern); // as FLUSHDB, this needs the name of the server
  if (await confirmed('Delete all these keys?', words, 'Delete all', everything ? location.host : '')) await deleteAll(s);
});

// deleteAll repeats a search from its beginning, and deletes the keys as it finds them.
async function deleteAll(found) {
  const s = purge = {...newSearch(found), deleted: 0, failed: 0};
  $('purge').textContent = 'Stop';
  try {
    while (s.nodes.length && !s.stopped) {
      $('purged').className = '';
      $('purged').textContent = `Deleted ${plural(s.deleted, 'key')} so far …`;
      await scanOnce(s);
      await deleteFound(s);
    }
    if (s.nodes.length || s.keys.size) s.notes.add('The deletion was stopped before it finished.');
  } catch (e) {
    s.notes.add(`The deletion ended early: ${e.status ? e.message : 'the server is not responding, and may have deleted more keys'}.`);
  }
  purge = null;
  $('purge').textContent = 'Delete all';
  if (s.failed) s.notes.add(`${plural(s.failed, 'key')} could not be deleted: ${s.error}`);
  $('purged').className = s.notes.size ? 'critical' : 'ok';
  $('purged').textContent = [`Deleted ${plural(s.deleted, 'key')}${s.notes.size ? ', but not all.' : '.'}`, ...s.notes].join('\n');
  await Promise.all([startSearch(), item?.key !== undefined && open(item.key, item.db, item)]);
}

// deleteFound deletes the keys that a deletion has found, and forgets them.
async function deleteFound(s) {
  while (s.keys.size && !s.stopped) {
    const keys = [];
    let size = 0;
    for (const key of s.keys) {
      if (keys.length === deletedAtOnce.keys || keys.length && size + key.length > deletedAtOnce.bytes) break;
      size += key.length;
      keys.push(wire(key));
      s.keys.delete(key);
    }
    const {deleted, failed, error} = await (await post('delete', {db: s.db, keys})).json();
    if (error?.startsWith('LOCKED')) throw new Refusal(403, 'the console is read-only again');
    Object.assign(s, {deleted: s.deleted + deleted, failed: s.failed + failed, error: s.error ?? error});
  }
}
