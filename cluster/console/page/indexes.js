// The search indexes, above the tree of keys. They cover only database 0.

const hitRows = 50; // keys of a query that the page shows

// listIndexes offers the indexes. It shows nothing if there are none, or if the user may not list them.
async function listIndexes() {
  const [reply] = $('find').elements.db.value > 0 ? [] : await ask([['FT._LIST']]), names = Array.isArray(reply) ? reply.map(raw) : [], box = $('indexes');
  box.hidden = !names.length;
  if (JSON.stringify(names) === box.dataset.names) return;
  box.dataset.names = JSON.stringify(names);
  box.replaceChildren(el('span', {className: 'quiet'}, 'Indexes'), ...names.map(name => el('button', {onclick: guarded(() => openIndex(name))}, clipped(name, 60))));
}

// openIndex shows the definition of an index in the place of a key, with a form for queries.
async function openIndex(name) {
  goTo(0);
  const i = item = {index: name, db: 0};
  if (search) markOpenKey();
  $('key').textContent = clipped(name, cellBytes);
  $('item').ariaBusy = 'true';
  $('trouble').textContent = '';
  if (innerWidth <= 900) $('item').scrollIntoView();
  clearValue('');
  const [reply] = await ask([['FT.INFO', wire(name)]]);
  if (i !== item) return;
  $('item').ariaBusy = 'false';
  if (!reply.map) return clearValue(text(reply));
  const info = plain(reply), {key_type: type, prefixes} = info.index_definition, failures = Number(info.hash_indexing_failures);
  const covered = `${type === 'JSON' ? 'JSON documents' : 'hashes'}${prefixes.includes('') ? '' : ' that start with ' + prefixes.map(p => text(p)).join(', ')}`;
  $('facts').replaceChildren(el('span', {className: 'type'}, 'index'), ' ',
    [plural(Number(info.num_docs), 'key'), `all ${covered}`, failures && `${plural(failures, 'key')} cannot be indexed`].filter(f => f).join(' · '));
  const kind = a => [a.type, a.algorithm, a.dim && `${a.dim} × ${a.data_type}`, a.distance_metric, ...a.flags ?? []].filter(w => w).join(' ');
  $('value').replaceChildren(factTable(['Field', 'From', 'Type'], info.attributes.map(a => ['@' + text(a.attribute), text(a.identifier), kind(a)])),
    question('Query', 'Search', '*', query => findInIndex(name, query)));
}

async function findInIndex(name, query) {
  const [reply] = await ask([['FT.SEARCH', wire(name), query, 'NOCONTENT', 'LIMIT', '0', String(hitRows), 'DIALECT', '2']]);
  if (!reply.map) return [el('p', {className: 'critical'}, text(reply))];
  const {total_results: total, results} = plain(reply);
  return [el('p', {className: 'quiet'}, plural(total, 'key') + (total > results.length ? `, showing the first ${results.length}` : '')),
    el('table', {className: 'list'}, ...results.map(hit => el('tr', {}, el('td', {}, link(hit.id)))))];
}
