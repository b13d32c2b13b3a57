// The list of clients.

let people = [], order = {by: 'addr', down: false};
const columns = [['addr', 'Address'], ['name', 'Name'], ['user', 'User'], ['node', 'Node'], ['lib-name', 'Library'], ['cmd', 'Last command'], ['age', 'Connected', lasting], ['idle', 'Idle', lasting], ['tot-mem', 'Memory', bytes]];

async function clients() {
  const lists = await all(async n => {
    const [reply, own] = await ask([['CLIENT', 'LIST'], ['CLIENT', 'ID']], where(n));
    if (reply.error || reply.cut) return reply.error ?? `The client list is too large to display: ${bytes(reply.cut)}`;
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
  $('count').textContent = `${plural(people.length, 'client')}${wanted ? `, ${list.length} matching “${$('filter').value}”` : ''}${list.length > 200 ? '; the first 200 are shown' : ''}`;
  const head = shown.map(([f, title, number]) => el('th', {className: number ? 'n' : '', ariaSort: order.by === f ? order.down ? 'descending' : 'ascending' : 'none'},
    el('button', {value: f, onclick: () => { order = {by: f, down: order.by === f ? !order.down : !!number}; crowd(); }}, title + (order.by === f ? order.down ? ' ↓' : ' ↑' : ''))));
  refill($('people'), el('tr', {}, ...head, el('th')), ...list.slice(0, 200).map(c => el('tr', {}, ...shown.map(([f, , number]) => el('td', {className: number ? 'n' : '', title: text(c[f])}, number ? number(Number(c[f])) : text(c[f] || '–'))),
    el('td', {}, el('button', {value: `${c.node} ${c.id}`, onclick: guarded(() => kill(c)), ariaLabel: `Disconnect ${c.addr}`}, 'Disconnect')))));
}
$('filter').oninput = crowd;

async function kill(c) {
  if (!await unlock() || !await confirmed('Disconnect this client?', `${c.addr}${c.name ? ` (${c.name})` : ''}. Most clients reconnect automatically.`, 'Disconnect')) return;
  const {reply} = await runAt(c.n, ['CLIENT', 'KILL', 'ID', c.id, 'ADDR', c.addr]); // a restarted server reuses the IDs
  if (reply?.error) complain(reply.error);
  await clients();
}
