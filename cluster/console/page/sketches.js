// Probabilistic types and vector sets. Each shows its parameters, and most have a form that asks a question.

const figure = (name, n) => n === null ? 'none' : /^(Size|Memory usage)$/.test(name) ? bytes(n) : typeof n === 'number' ? n.toLocaleString('en', {maximumSignificantDigits: 15}) : text(n);
const nameOf = v => el('span', {}, ...nodesOf(raw(v), cellBytes));
const remark = words => el('p', {className: 'quiet'}, words);

// withFigures returns the show function of a type. It shows what content returns, and then the reply to the command info.
// content gets a function that runs a command on the key, and may throw that command's error.
const withFigures = (info, content) => async i => {
  const on = async (name, ...args) => {
    const [reply] = await ask([[name, wire(i.key), ...args]], {db: i.db});
    if (reply?.error || reply?.cut) throw new Refusal(400, text(reply));
    return reply;
  };
  const attempt = work => work.catch(e => e.status === 400 ? [remark(e.message)] : Promise.reject(e));
  const figures = on(info).then(reply => [factTable(['Figure', 'Value'], reply.map.map(([name, n]) => [text(name), figure(name, n)]))]);
  const asking = (title, action, value, answer) => question(title, action, value, words => attempt(answer(words)));
  const parts = await Promise.all([attempt(content(on, asking)), attempt(figures)]);
  if (i !== item) return;
  $('value').replaceChildren(...parts.flat());
  $('form').hidden = $('pages').hidden = true;
  $('change').hidden = !types[i.type].change;
  $('change').textContent = 'Add';
};

const filterType = (label, name, prefix, absent, note) => ({label,
  show: withFigures(prefix + '.INFO', async (on, asking) => [asking(`A ${name} cannot list its items, but you can test for one`, 'Test', '',
    async words => [el('p', {}, await on(prefix + '.EXISTS', words) ? 'This item was probably added.' : absent)])]),
  change: i => edited(i, 'Add an item', [bytesInput('Item', '', 3)], value => ({commands: [[prefix + '.ADD', wire(i.key), wire(value)]]}), note)});
types['MBbloom--'] = filterType('bloom', 'Bloom filter', 'BF', 'This item was definitely not added.', 'Items cannot be removed from a Bloom filter.');
types.MBbloomCF = filterType('cuckoo', 'cuckoo filter', 'CF', 'This item is not in the filter.');

types['CMSk-TYPE'] = {label: 'count-min', show: withFigures('CMS.INFO', async (on, asking) => [asking('A count-min sketch cannot list its items, but you can ask for a count', 'Count', '',
  async words => [el('p', {}, `The count of this item is at most ${figure('', (await on('CMS.QUERY', words))[0])}.`)])])};

types['TopK-TYPE'] = {label: 'top-k', show: withFigures('TOPK.INFO', async on => {
  const list = await on('TOPK.LIST', 'WITHCOUNT'), shown = list.slice(0, 2 * searchedRows);
  if (!list.length) return [remark('There is no item.')];
  return [factTable(['Item', 'Estimated count'], shown.flatMap((v, j) => j % 2 ? [] : [[nameOf(v), figure('', shown[j + 1])]])),
    ...list.length > shown.length ? [remark(`These are the first ${searchedRows} of ${plural(list.length / 2, 'item')}.`)] : []];
})};

const quantiles = {minimum: 0, p25: .25, median: .5, p75: .75, p90: .9, p99: .99, 'p99.9': .999, maximum: 1};
types['TDIS-TYPE'] = {label: 't-digest', show: withFigures('TDIGEST.INFO', async on => {
  const values = await on('TDIGEST.QUANTILE', ...Object.values(quantiles).map(String));
  return [values[0] === 'nan' ? remark('There is no observation.') : factTable(['Quantile', 'Estimated value'], Object.keys(quantiles).map((name, j) => [name, rounded(values[j])]))];
})};

types.vectorset = {label: 'vectors', size: 'VCARD', unit: 'vector', show: withFigures('VINFO', async (on, asking) => {
  const [first] = await on('VRANGE', '-', '+', '1');
  return [asking('Elements that are most similar to this one', 'Search', typeof first === 'string' ? first : '', async words => {
    const found = await on('VSIM', 'ELE', words, 'WITHSCORES', 'WITHATTRIBS');
    return [factTable(['Element', 'Similarity', 'Attributes'], (found.map ?? []).map(([name, [score, attributes]]) => [nameOf(name), rounded(score), attributes === null ? '' : nameOf(attributes)]))];
  })];
})};
