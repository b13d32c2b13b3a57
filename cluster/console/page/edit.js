// Changes of the open key. Each is a plan for /api/edit: {expect: [[command, reply, words for the user if it differs], ...], commands}. No plan
// writes a key anew or leaves it empty for a moment, so the key keeps its TTL. A plan for another route is {path, body}.

// Objection is an error that the user can mend.
class Objection extends Error {}

const changedMeanwhile = 'Nothing was changed, because another client modified this value after it was loaded. Reload it first.';

// carryOut runs a plan, and returns false if the user has left the page locked.
async function carryOut(i, plan) {
  const otherType = i.type === 'none' ? 'Nothing was changed, because a key with this name already exists.' : 'Nothing was changed, because the key expired or was deleted by another client.';
  const key = wire(i.key), checks = [[['TYPE', key], i.type, otherType], ...plan.expect ?? []];
  const {path = 'edit', body = {db: i.db, key, expect: checks.map(([command, reply]) => ({command, reply})), commands: plan.commands}} = plan;
  if (raw(JSON.stringify(body)).length > 1 << 20) throw new Objection('The value is too large for the console. Use redis-cli.');
  const outcome = await (await post(path, body)).json();
  if (outcome.error?.startsWith('LOCKED') && changes === 'locked') return await unlock() && carryOut(i, plan);
  if (inCluster && /^(UNKNOWN|CLUSTERDOWN) /.test(outcome.error)) {
    throw new Objection(`${outcome.error[0] === 'U' ? 'The change may or may not take effect' : 'The change was refused'}. Check that the cluster has a quorum. ${outcome.error}`);
  }
  if (outcome.error || outcome.unmet !== undefined) throw new Objection(outcome.error ?? checks[outcome.unmet][2] ?? changedMeanwhile);
  return true;
}

// action returns a handler that changes the open key. It asks for the lock first, and shows the key again after a change.
const action = change => guarded(async () => {
  const i = item;
  $('trouble').textContent = '';
  try {
    if (await unlock() && await change(i) && i === item) await open(i.key, i.db, i);
  } catch (e) {
    if (!(e instanceof Objection)) throw e;
    $('trouble').textContent = e.message;
  }
});

const subjectOf = i => `${clipped(i.key, 200)} in database ${i.db}`;

/* The editor */

function unescaped(words) {
  return raw(words).replace(/\\(x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4}|.?)/gs, (all, code) => {
    if (code.length > 1) return (code[0] === 'u' ? raw : String)(String.fromCharCode(parseInt(code.slice(1), 16)));
    const c = {'\\': '\\', n: '\n', r: '\r', t: '\t'}[code];
    if (!c) throw new Objection(`${readable(all)} is not a valid escape sequence. Use \\\\ for a backslash, and \\xff for a byte.`);
    return c;
  });
}

// isPlain reports whether a text area returns these bytes unchanged, and shows all of them. For example, it turns \r\n into \n.
const isPlain = value => readable(value, true) === decoded(value);

// An input is {node, read}. bytesInput edits a byte string: as text, or with escapes if it has other bytes. While it has one line, Enter saves the form.
function bytesInput(title, value = '', rows = 8) {
  const escapes = el('input', {type: 'checkbox', checked: !isPlain(value)});
  const area = el('textarea', {rows, value: escapes.checked ? escaped(value, true) : decoded(value), ariaLabel: title, spellcheck: false});
  area.onkeydown = e => {
    if (e.key !== 'Enter' || e.shiftKey || e.isComposing || rows > 1 && area.value.includes('\n')) return;
    e.preventDefault();
    area.form.requestSubmit();
  };
  const bytesIn = withEscapes => withEscapes ? unescaped(area.value) : raw(area.value);
  escapes.onchange = () => {
    try {
      const now = bytesIn(!escapes.checked);
      if (!escapes.checked && !isPlain(now)) throw new Objection('This value contains bytes that can only be shown as escape sequences.');
      area.value = escapes.checked ? escaped(now, true) : decoded(now);
    } catch (e) {
      escapes.checked = true;
      $('objection').textContent = e.message;
    }
  };
  return {node: el('div', {}, el('span', {}, title), area, el('label', {}, escapes, ' Escapes: \\xff is a byte, \\\\ a backslash. Shift+Enter adds a line.')), read: () => bytesIn(escapes.checked)};
}

// jsonInput edits JSON that is stored without spaces. It shows it indented, and removes only the spaces again.
function jsonInput(tokens) {
  const area = el('textarea', {rows: 16, value: indented(tokens).join(''), ariaLabel: 'Value', spellcheck: false});
  const read = () => {
    const edited = jsonTokens(area.value);
    if (!edited) throw new Objection('This is not a valid JSON object or array. To store other text, switch to the Text view and edit the value there.');
    return raw(edited.join(''));
  };
  return {node: el('div', {}, el('span', {}, 'Value'), area, el('small', {}, 'The value is saved without indentation, like the original.')), read};
}

function lineInput(title, value, placeholder = '') {
  const input = el('input', {value, placeholder, ariaLabel: title, autocomplete: 'off', spellcheck: false});
  return {node: el('div', {}, el('span', {}, title), input), read: () => input.value.trim()};
}

// edited shows the editor until the plan for its inputs has taken effect, or the user gives up. It returns whether something has changed. plan
// returns null if there is nothing to do. After an error the editor keeps what the user has typed.
function edited(i, title, inputs, plan, note = i.ttl >= 0 ? 'The key keeps its TTL.' : '') {
  const box = $('editor'), save = box.querySelector('.main');
  box.querySelector('h2').textContent = title;
  $('subject').textContent = i.type === 'none' ? '' : subjectOf(i);
  $('inputs').replaceChildren(...inputs.map(input => input.node));
  $('promise').textContent = note;
  $('objection').textContent = '';
  box.showModal();
  return new Promise((done, fail) => {
    const end = (settle, result) => { box.close(); settle(result); };
    $('cancel').onclick = box.oncancel = e => save.disabled ? e.preventDefault() : end(done, false);
    box.onsubmit = async e => {
      e.preventDefault();
      if (save.disabled) return;
      save.disabled = true;
      $('objection').textContent = '';
      try {
        const steps = await plan(...inputs.map(input => input.read()));
        if (!steps || await carryOut(i, steps)) end(done, !!steps);
      } catch (error) {
        if (error.status === 401) end(fail, error);
        else $('objection').textContent = error instanceof TypeError ? 'The server is not responding, so the change may or may not have been made.' : error.message;
      } finally {
        save.disabled = false;
      }
    };
  });
}
$('editor').onkeydown = e => { if (e.key === 'Enter' && (e.ctrlKey || e.metaKey)) $('editor').firstElementChild.requestSubmit(); };

/* Strings */

function editString(i) {
  const key = wire(i.key), old = i.value, at = i.trail.at(-1), whole = i.size <= wholeBytes;
  const tokens = i.shown === 'JSON' && isPlain(old) ? jsonTokens(decoded(old)) : null;
  const input = tokens && tokens.join('') === decoded(old) ? jsonInput(tokens) : bytesInput('Value', old, 12);
  const expect = [[types.string.page(key, at, i.count), wire(old)], [['STRLEN', key], i.size]];
  return edited(i, whole ? 'Edit the value' : `Edit ${$('place').textContent}`, [input], value => {
    if (value === old) return null;
    if (whole) return {expect, commands: [['SET', key, wire(value), 'XX', 'KEEPTTL']]};
    if (value.length !== old.length) throw new Objection(`When you edit part of a long string, its length must stay the same. It was ${old.length} bytes, and is now ${value.length}.`);
    return {expect, commands: [['SETRANGE', key, String(at), wire(value)]]};
  });
}

/* Elements */

// setField changes a field of a hash. HSET removes the TTL of a field, so it is used only if the field has none.
async function setField(i, field, old, value) {
  const key = wire(i.key), deadline = ['HPEXPIRETIME', key, 'FIELDS', '1', field], [reply] = await ask([deadline], {db: i.db});
  const expect = [[['HGET', key, field], old]], set = [['HSET', key, field, value]];
  if (/unknown command|level/i.test(reply.error)) return {expect, commands: set}; // a cluster has no such TTLs until all nodes are upgraded
  if (reply[0] === -1) return {expect: [...expect, [deadline, reply]], commands: set};
  return {expect, commands: [['HSETEX', key, 'FXX', 'KEEPTTL', 'FIELDS', '1', field, value]]};
}

// checkedScore returns a score that ZADD accepts. A transaction continues after an error, so a wrong one would remove a member without adding the new one.
function checkedScore(words) {
  if (/^[+-]?inf$/.test(words)) return words;
  if (!words || !Number.isFinite(Number(words))) throw new Objection('The score must be a number, inf or -inf.');
  return String(Number(words));
}

const absent = (command, reply, thing) => [command, reply, `Nothing was changed, because this ${thing} already exists.`];

// elements has, for each type, the inputs and the plan that add an element or edit a row, and the plan that removes a row. key is for commands.
const elements = {
  hash: {
    add: key => [[bytesInput('Field', '', 1), bytesInput('Value')],
      (field, value) => ({expect: [absent(['HEXISTS', key, wire(field)], 0, 'field')], commands: [['HSET', key, wire(field), wire(value)]]})],
    edit: (key, [field, old], i) => [[bytesInput(`Value of ${clipped(field, 60)}`, old)], value => value === old ? null : setField(i, wire(field), wire(old), wire(value))],
    remove: (key, [field]) => ({commands: [['HDEL', key, wire(field)]]}),
  },
  list: {
    add: key => [[bytesInput('Element to append')], value => ({commands: [['RPUSH', key, wire(value)]]})],
    edit: (key, [index, old]) => [[bytesInput(`Element ${index}`, old)],
      value => value === old ? null : {expect: [[['LINDEX', key, String(index)], wire(old)]], commands: [['LSET', key, String(index), wire(value)]]}],
    remove(key, [index, old]) { // LREM finds elements by their value, so this one gets a value that no other has
      const mark = 'deleted-' + crypto.getRandomValues(new Uint32Array(4)).join('-');
      return {expect: [[['LINDEX', key, String(index)], wire(old)]], commands: [['LSET', key, String(index), mark], ['LREM', key, '1', mark]]};
    },
  },
  set: {
    add: key => [[bytesInput('Member', '', 3)], member => ({expect: [absent(['SISMEMBER', key, wire(member)], 0, 'member')], commands: [['SADD', key, wire(member)]]})],
    edit: (key, [old]) => [[bytesInput('Member', old, 3)], member => member === old ? null : {
      expect: [[['SISMEMBER', key, wire(old)], 1], absent(['SISMEMBER', key, wire(member)], 0, 'member')], commands: [['SADD', key, wire(member)], ['SREM', key, wire(old)]]}],
    remove: (key, [member]) => ({commands: [['SREM', key, wire(member)]]}),
  },
  zset: {
    add: key => [[lineInput('Score', '0'), bytesInput('Member', '', 3)],
      (score, member) => ({expect: [absent(['ZSCORE', key, wire(member)], null, 'member')], commands: [['ZADD', key, score, wire(member)]]})],
    edit: (key, [oldScore, old]) => [[lineInput('Score', String(oldScore)), bytesInput('Member', old, 3)], (score, member) => {
      const expect = [[['ZSCORE', key, wire(old)], oldScore]];
      if (member === old) return score === String(oldScore) ? null : {expect, commands: [['ZADD', key, 'XX', score, wire(old)]]};
      return {expect: [...expect, absent(['ZSCORE', key, wire(member)], null, 'member')], commands: [['ZADD', key, checkedScore(score), wire(member)], ['ZREM', key, wire(old)]]};
    }],
    remove: (key, [, member]) => ({commands: [['ZREM', key, wire(member)]]}),
  },
  stream: { // entries never change
    add: key => [[bytesInput('Field', '', 1), bytesInput('Value')], (field, value) => ({commands: [['XADD', key, 'NOMKSTREAM', '*', wire(field), wire(value)]]})],
    remove: (key, [id]) => ({commands: [['XDEL', key, id]]}),
  },
};

$('change').onclick = action(i => types[i.type].change ? types[i.type].change(i) : i.type === 'string' ? editString(i) : edited(i, `Add ${/^e/.test(types[i.type].unit) ? 'an' : 'a'} ${types[i.type].unit}`, ...elements[i.type].add(wire(i.key))));

// rowActions returns the buttons of a row. An element must be short enough to be sent back, unless it has a name of its own.
function rowActions(i, row) {
  if (layoutOf(i).fixed) return [];
  const {edit, remove} = elements[i.type], {unit} = types[i.type], key = wire(i.key), fits = v => !v.cut && !(v.length > wholeBytes);
  const name = i.type === 'zset' ? row[1] : row[0], title = `${unit} ${typeof name === 'string' ? clipped(name, 60) : text(name)}`;
  const button = (words, possible, change) => el('button', {className: 'changes', ariaLabel: `${words} ${title}`, disabled: !possible,
    title: possible ? '' : `This ${unit} is too large for the console. Use redis-cli.`, onclick: action(change)}, words);
  return [edit ? button('Edit', row.every(fits), () => edited(i, `Edit the ${unit}`, ...edit(key, row, i))) : '',
    button('Delete', i.type === 'list' ? row.every(fits) : fits(name), async () =>
      await confirmed(`Delete this ${unit}?`, `The ${title} of ${subjectOf(i)} will be permanently deleted.${i.size === 1 && i.type !== 'stream' ? ' It is the last one, so the key will be deleted too.' : ''}`, 'Delete') &&
      carryOut(i, remove(key, row)))];
}

/* The whole key */

const timeUnits = {d: 86400, h: 3600, m: 60, s: 1};

// secondsIn reads a time such as "90", "15m" or "1d 12h".
function secondsIn(words) {
  const seconds = /^(\d+ *[dhms] *)+$|^\d+$/.test(words) ? [...words.matchAll(/(\d+) *([dhms]?)/g)].reduce((sum, [, n, unit]) => sum + n * timeUnits[unit || 's'], 0) : 0;
  if (seconds < 1 || seconds > 1e12) throw new Objection('Enter a duration of at least one second, such as 90, 15m or 1d 12h.');
  return seconds;
}

$('expire').onclick = action(i => {
  const key = wire(i.key);
  return edited(i, 'Set the TTL', [lineInput('Time to live, from now', '', '90, 15m, 1d 12h, or none')],
    words => !words ? null : {commands: [words === 'none' ? ['PERSIST', key] : ['EXPIRE', key, String(secondsIn(words))]]},
    i.ttl >= 0 ? `It expires in ${lasting(i.ttl / 1000)}. Enter “none” to remove the TTL.` : i.ttl === -1 ? 'It has no TTL.' : '');
});

// originWarning returns a sentence for the question before a deletion, if the server writes to an origin.
async function originWarning() {
  const [origins] = await ask([['ORIGIN', 'LIST']]), writes = Array.isArray(origins) && origins.some(line => / writes, /.test(line));
  return writes ? ' Keys that the server writes to an origin will be deleted there too.' : '';
}

$('delete').onclick = action(async i => {
  const words = `${subjectOf(i)} will be permanently deleted.${await originWarning()}`;
  return await confirmed('Delete this key?', words, 'Delete') && carryOut(i, {commands: [['DEL', wire(i.key)]]});
});
