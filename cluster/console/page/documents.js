// JSON documents. Their row in types has show and change instead of pages of elements.

// A position in a document is {path, from: the first member on the page}. The trail has the positions on the way to the present one.
const wholeDocument = {path: '$', from: 0};

types['ReJSON-RL'] = {label: 'JSON', show: showDocument, change: editDocument};

// showDocument shows a document, or the part at the end of a trail. Of one that is too large it lists the members, which the user can open.
async function showDocument(i, trail) {
  const turn = i.turn = {}, key = wire(i.key), {path, from} = trail.at(-1) || wholeDocument, where = {db: i.db};
  const [found] = path === '$' && i.memory > 2 * wholeBytes ? [{cut: i.memory}] : await ask([['JSON.GET', key, path]], where);
  if (found === '[]' && trail.length > 1) return showDocument(i, trail.slice(0, -1)); // another client has deleted the part
  const fits = typeof found === 'string' && found.length <= wholeBytes;
  const members = fits || !found || found.error ? null : await membersAt(key, path, from, where);
  if (i !== item || turn !== i.turn) return;
  Object.assign(i, {trail, value: fits ? found : null, next: members?.more ? {path, from: from + pageRows} : null});
  const go = to => guarded(() => showDocument(i, to));
  if (fits) $('value').replaceChildren(el('pre', {}, ...jsonView(jsonTokens(found).slice(1, -1)))); // the reply is the list of all matches
  else if (!members) showInstead(found === null ? 'This key does not exist.' : found.error ?? 'This value is too large for the console. Use redis-cli.');
  else $('value').replaceChildren(el('table', {className: 'of-json'}, el('tr', {}, el('th', {}, 'Member'), el('th', {}, 'Type'), el('th')),
    ...members.list.map(m => el('tr', {}, el('td', {}, ...nodesOf(raw(m.name), cellBytes)), el('td', {}, text(m.type)),
      el('td', {}, el('button', {ariaLabel: `Open ${m.name.slice(0, 60)}`, onclick: go([...trail, {path: m.path, from: 0}])}, 'Open'))))));
  $('form').hidden = true;
  $('change').hidden = !fits;
  $('change').textContent = path === '$' ? 'Edit' : 'Edit this part';
  $('pages').hidden = trail.length === 1 && !i.next;
  $('back').disabled = trail.length === 1;
  $('rest').disabled = !i.next;
  $('place').textContent = visible(path.slice(0, 200)) + (from ? `, from member ${(from + 1).toLocaleString('en')}` : '');
}

// membersAt returns a page of the members of an object or array as {list: [{name, path, type}], more}, or null if there is no such list.
async function membersAt(key, path, from, where) {
  const [[names], [length]] = (await ask([['JSON.OBJKEYS', key, path], ['JSON.ARRLEN', key, path]], where)).map(r => Array.isArray(r) ? r : []);
  const size = names?.length ?? length;
  if (!size) return null;
  const list = Array.from({length: Math.max(0, Math.min(pageRows, size - from))}, (_, j) => names ? names[from + j] : from + j)
    .map(name => ({name: String(name), path: `${path}[${JSON.stringify(name)}]`}));
  const kinds = await ask(list.map(m => ['JSON.TYPE', key, m.path]), where);
  list.forEach((m, j) => { m.type = [kinds[j]].flat(2)[0]; });
  return {list, more: from + pageRows < size};
}

// editDocument edits the part that is shown. The server reads the text as it was typed, so numbers keep their digits.
function editDocument(i) {
  const key = wire(i.key), {path} = i.trail.at(-1) || wholeDocument, old = i.value, draft = indented(jsonTokens(old).slice(1, -1)).join('');
  const area = el('textarea', {rows: 16, value: draft, ariaLabel: 'Value', spellcheck: false});
  const input = {node: el('div', {}, el('span', {}, `Value at ${visible(path.slice(0, 200))}`), area), read: () => area.value};
  return edited(i, 'Edit the document', [input], words => {
    if (words === draft) return null;
    try {
      JSON.parse(words);
    } catch (e) {
      throw new Objection(`This is not valid JSON: ${e.message}`);
    }
    return {expect: [[['JSON.GET', key, path], old]], commands: [['JSON.SET', key, path, words, 'XX']]};
  });
}

const factTable = (columns, rows) => el('table', {className: 'of-facts'}, el('tr', {}, ...columns.map(c => el('th', {}, c))),
  ...rows.map(row => el('tr', {}, ...row.map(cell => el('td', {}, cell)))));

// question returns a form with one input. answer returns the elements that appear below it.
function question(title, action, value, answer) {
  const input = el('input', {value, ariaLabel: title, autocomplete: 'off', spellcheck: false}), result = el('div', {role: 'status'});
  let last = 0;
  const respond = guarded(async () => {
    const own = ++last, elements = await answer(input.value);
    if (own === last) result.replaceChildren(...elements);
  });
  if (value) respond();
  return el('div', {className: 'question'}, el('b', {}, title), el('form', {onsubmit: e => { e.preventDefault(); respond(); }}, input, el('button', {}, action)), result);
}
