// The overview: findings, figures, the map of the cluster, and lists.

// gather returns the findings of all nodes, the critical ones first, each with the names of the nodes that report it. Nodes share a
// finding even if their words differ, as their figures do. It then has the words of the first, and reports has those of each.
function gather() {
  const problems = new Map();
  for (const n of nodes.filter(n => n.alive)) {
    for (const f of [...n.findings ?? [], ...unusedMemory(n)]) {
      const id = JSON.stringify([f.id, f.subject, f.severity]);
      const problem = problems.get(id) ?? {...f, nodes: [], reports: []};
      problem.nodes.push(n.name);
      problem.reports.push(`${n.name}: ${f.meaning}`);
      problem.varies ||= f.meaning !== problem.meaning;
      problems.set(id, problem);
    }
  }
  return [...problems.values()].sort((a, b) => (b.severity === 'critical') - (a.severity === 'critical'));
}

// unusedMemory returns a finding if another node keeps n well below its maxmemory, or none. Percentages of similar machines differ slightly.
function unusedMemory(n) {
  if (!n.info) return [];
  const lowest = limiting(n), own = Number(n.info.maxmemory), limit = Number(lowest.info.maxmemory);
  return lowest === n || own && own < 1.05 * limit ? [] : [{id: 'limits-differ', severity: 'warning', advice: 'Set the same maxmemory on all nodes.',
    meaning: `maxmemory is ${own ? bytes(own) : 'unlimited'}, but the lower limit of ${bytes(limit)} on ${lowest.name} applies, because that node has the same keys.`}];
}

// outageOf returns {state, name, shards, total, text} if a node knows no leader for some shards. A brief election is only a
// warning. The server counts the slots of a shard as failed once its leader or a majority of its voters is down.
function outageOf(n) {
  const shards = numbersIn(n.alive && n.info?.cluster_shards_without_leader || '');
  if (!shards.length) return;
  const count = Number(n.info.cluster_shards), lost = n.info.cluster_slots_fail > 0, name = lost ? 'No quorum' : 'No leader';
  const state = lost || n.findings?.some(f => f.id === 'shard-without-leader') ? 'critical' : 'warning';
  return {state, name, shards, total: shards.length >= count, text: count > 1 ? `${name} for ${shards.length} of ${count} shards` : name};
}

// worstOutage returns the critical outage that affects the most shards, if there is one.
const worstOutage = () => nodes.map(outageOf).filter(o => o?.state === 'critical').sort((a, b) => b.shards.length - a.shards.length)[0];

// findingItem shows a finding from gather.
function findingItem(p) {
  const source = p.varies ? `As reported by ${p.nodes[0]}. ` : '';
  const since = p.since ? `Since ${clock(p.since)}. ` : '';
  const command = p.id === 'node-dead' && !worstOutage() ? el('small', {}, 'To remove it permanently: ', el('code', {}, 'CLUSTER FORGET ' + p.subject)) : '';
  return el('li', {title: p.varies ? p.reports.join('\n') : ''}, el('span', {className: p.severity}, '▲ '),
    el('b', {}, `On ${p.nodes.join(', ')}: `), p.meaning, el('small', {}, source + since + p.advice), command);
}

function overview() {
  const here = nodes.find(n => n.here);
  const problems = gather();
  const worst = problems[0]?.severity;
  const living = nodes.filter(n => n.alive).length;
  const outage = worstOutage() ?? (problems.length ? null : outageOf(here));
  if (outage) say(outage.state, `${outage.text}: ${living} of ${nodes.length} nodes up`);
  else if (problems.length) say(worst, `${problems.length === 1 ? '1 problem needs' : problems.length + ' problems need'} attention${living < nodes.length ? `: ${living} of ${nodes.length} nodes up` : ''}`);
  else if (living < nodes.length) say('warning', `${living} of ${nodes.length} nodes up`);
  else if (nodes.some(catchingUp)) say('warning', `Catching up: ${nodes.filter(catchingUp).map(n => n.name).join(', ')}`);
  else say('ok', nodes.length > 1 ? `Healthy: ${nodes.length} nodes up, ${here.info.replicated === '1' ? 'leader is ' + here.info.replicated_leader : `all ${here.info.cluster_shards} shards have a leader`}` : `Healthy, up for ${lasting(Number(here.info.uptime_in_seconds))}`);
  $('attention').hidden = !problems.length;
  $('attention').className = 'all ' + (worst === 'critical' ? worst : '');
  $('attention').lastElementChild.replaceChildren(...problems.map(findingItem));

  figures();
  lastBackup();
  imports();
  if (nodes.length > 1) map();
  $('cluster').hidden = nodes.length === 1;
  const merged = name => nodes.flatMap(n => n.alive && Array.isArray(n[name]) ? n[name].map(e => ({n, e})) : []);
  rows($('events').lastElementChild, latestEvents(merged('events')), 'No events since startup.');
  rows($('hot').lastElementChild, hotKeys(merged('hot')), 'No hot keys.');
  rows($('slow').lastElementChild, merged('slow').sort((a, b) => b.e[2] - a.e[2]).slice(0, 8).map(({n, e}) => { const words = e[3].map(a => text(a)).join(' '); return [el('span', {title: `From ${e[4]}\n${words}`}, words, el('small', {}, clock(e[1] * 1000) + (nodes.length > 1 ? ` on ${n.name}` : ''))), micros(e[2])]; }), 'No slow commands.');
  memoryCurve();
  prefixTable();
  explainWithheld(here);
  traffic(); // last, because the other panels decide on its size
}

// explainWithheld names the ACL rules that the user lacks for the panels about memory.
function explainWithheld(node) {
  const panels = {curve: 'the hit rate by memory size', prefixes: 'key prefixes and evictions'};
  const refused = Object.keys(panels).filter(name => node[name]?.error?.startsWith('NOPERM'));
  $('withheld').hidden = !refused.length;
  $('withheld').textContent = refused.map(name => `To see ${panels[name]}, this user needs the +memory|${name} permission.`).join(' ');
}

// hotKeys returns the rows for some [{n, e}]. A key that several nodes serve appears once, with the sum of their requests.
function hotKeys(reports) {
  const keys = new Map();
  for (const {n, e} of reports) {
    const id = e.db + ' ' + raw(e.key), known = keys.get(id) ?? {qps: 0, at: []};
    keys.set(id, {...e, qps: known.qps + e.qps, at: [...known.at, {name: n.name, qps: e.qps}]});
  }
  const place = ({db, at}) => [db && 'db' + db, nodes.length > 1 && (at.length > 1 ? plural(at.length, 'node') : at[0].name)].filter(w => w).join(', ');
  return [...keys.values()].sort((a, b) => b.qps - a.qps).slice(0, 8)
    .map(e => [link(e.key, e.db), el('span', {title: e.at.map(n => `${n.name}: ${short(n.qps)}/s`).join('\n')}, place(e)), short(e.qps) + '/s']);
}

// latestEvents returns the rows for some [{n, e}]. An event that several nodes report appears once. One that names no node gets the names of those nodes.
function latestEvents(reports) {
  const same = e => e.text.replace(/, after .* without a leader/, ''), events = []; // each node has a slightly different time for an election
  for (const {n, e} of reports.sort((a, b) => b.e.time - a.e.time)) {
    const known = events.find(o => same(o) === same(e) && o.time - e.time < 5000);
    known ? known.nodes.add(n.name) : events.push({...e, nodes: new Set([n.name])});
  }
  const origin = e => nodes.length === 1 || nodes.some(n => e.text.includes(n.name)) ? '' : `On ${[...e.nodes].sort().join(', ')}: `;
  return events.slice(0, 5).map(e => [el('span', {className: 'words'}, origin(e) + e.text), clock(e.time)]);
}

function figures() {
  const slots = slotsOf('SECONDS', 60), minute = (name, join) => series('SECONDS', slots, name, join), now = (name, join) => minute(name, join).at(-1) ?? 0;
  // Without a leader, requests wait for seconds before they fail, so most samples have no requests, errors or hits at all.
  const outage = worstOutage(), failed = minute('errors').reduce(add, 0);
  const misses = minute('misses'), rates = minute('hits').map((h, i) => h + misses[i] ? 100 * h / (h + misses[i]) : null);
  const rate = (outage ? rates.slice(-1) : rates).findLast(r => r !== null);
  const counts = [...databases().values()], keys = counts.reduce((t, d) => t + d.keys, 0), expiring = counts.reduce((t, d) => t + d.expires, 0);
  const expiry = outage && sharded ? 'in available shards' : !keys ? 'the server is empty' : expiring ? `${expiring < keys / 100 ? '<1' : Math.round(100 * expiring / keys)}% have a TTL` : 'none have a TTL';
  const p99 = minute('request_p99_usec', Math.max), latency = Math.max(0, ...p99.slice(outage ? -10 : -1));
  const latencyNote = outage ? 'highest in the last 10 s' : latency ? `p50 ${micros(now('request_p50_usec', Math.max))}${mainCause(now)}` : 'no requests';
  const rateNote = rate !== undefined ? `${short(now('misses'))} misses/s` : outage ? 'no successful reads' : 'no reads in the last minute';
  const tiles = [
    ['Requests/s', short(now('requests')), `${short(failed)} failed in the last minute`, minute('requests'), outage?.name, outage?.state],
    ['Latency p99', latency ? micros(latency) : '–', latencyNote, p99, outage?.name, outage?.state],
    ['Hit rate', rate === undefined ? '–' : rate.toFixed(1) + '%', rateNote, outage ? rates : rates.filter(r => r !== null), outage?.name, outage?.state],
    memoryTile(slots),
    ['Keys', short(keys), expiry, minute('keys', Math.max)], // a sum would count the copies, and fall when a node dies
    ['Clients', short(now('clients')), `${short(now('blocked_clients'))} blocked`, minute('clients')],
    ...localReads(),
    ...freshness(),
    ...certificate(),
  ];
  $('figures').replaceChildren(...tiles.map(([name, value, note, line, remark, state]) => el('div', {className: state ?? ''},
    el('span', {}, name), el('strong', {}, value), el('small', {title: note}, note),
    remark ? el('b', {className: state ?? 'ok'}, remark) : '', spark(line))));
}

// mainCause names the longest wait of the requests in the last second, if it is a quarter of their time or more.
function mainCause(now) {
  const times = causes.map(cause => now(timeOf(cause))), longest = Math.max(...times.slice(0, -1)), share = longest / times.reduce(add);
  return share >= .25 ? `, ${causeName(causes[times.indexOf(longest)])} ${Math.round(100 * share)}%` : '';
}

// memoryTile shows the node that is nearest to its maxmemory, or else uses the most. A sum would count each copy of a key, and hide a full node.
function memoryTile(slots) {
  const [fullest] = nodes.filter(n => n.alive && n.info && pasts[n.name]).map(n => {
    const line = series('SECONDS', slots, 'memory_bytes', add, [pasts[n.name]]), used = line.findLast(v => v !== null) ?? 0, limit = Number(limiting(n).info.maxmemory);
    const gain = n.info.compressed_values > 0 ? `compressed ${Number(n.info.compression_ratio).toFixed(1)}×` : '';
    return {name: n.name, line, used, limit, gain, share: limit ? used / limit : 0};
  }).sort((a, b) => b.share - a.share || b.used - a.used);
  const {name, line = [], used = 0, limit, gain} = fullest ?? {}, note = limit ? `of ${bytes(limit)}` : 'no limit';
  return nodes.length > 1 && name ? ['Memory, fullest node', bytes(used), `${note}, ${name}`, line, gain] : ['Memory', bytes(used), note, line, gain];
}

// localReads returns a tile if the setting reads lets nodes answer by themselves, or none.
function localReads() {
  const sum = name => nodes.reduce((total, n) => total + Number(n.alive && n.info?.[name] || 0), 0);
  const local = sum('local_reads'), share = 100 * local / (local + sum('remote_reads'));
  return local ? [['Local reads', share.toFixed(1) + '%', 'served without another node', []]] : [];
}

// certificate returns a tile for the TLS certificate that expires first, or none.
function certificate() {
  const left = Math.min(...nodes.filter(n => n.info?.certificate_expiry_time).map(({info}) => info.certificate_expiry_time - info.server_time_usec / 1e6));
  return left < Infinity ? [['Certificate', left > 0 ? lasting(left) : 'expired', left > 0 ? 'until it expires' : 'renew it', []]] : [];
}

// freshness returns a tile for the origins with the option follow, or none.
function freshness() {
  const lines = nodes.flatMap(n => Object.entries(n.alive && n.info || {})).filter(([name]) => /^origin\d+$/.test(name))
    .map(([, line]) => fields(line.split(','), '=')).filter(line => line.following);
  if (!lines.length) return [];
  const sum = name => lines.reduce((total, line) => total + Number(line[name]), 0);
  const lag = Math.max(...lines.map(line => line.lag_usec));
  const value = lag ? micros(lag) : sum('following') < lines.length ? 'no updates' : '–';
  return [['Origin lag', value, `${short(sum('wrong'))} stale of ${short(sum('verified'))} verified`, []]];
}

// lastBackup shows the newest scheduled backup that any node has seen.
function lastBackup() {
  const [info] = nodes.filter(n => n.alive && n.info?.backup_period_seconds > 0).map(n => n.info)
    .sort((a, b) => b.backup_last_time - a.backup_last_time);
  $('backup').hidden = !info;
  if (!info) return;
  const age = lasting(Math.max(0, info.server_time_usec / 1e6 - info.backup_last_time));
  const size = `${plural(Number(info.backup_last_keys), 'key')}, ${bytes(Number(info.backup_last_bytes))}`;
  const files = [[info.backup_last_file, `${age} ago: ${size}`], [info.backup_before_loss_file, 'taken before a loss of keys']];
  const list = files.filter(([name]) => name).map(([name, note]) => [el('span', {title: name}, name), note]);
  rows($('backup').lastElementChild, list, 'No backups yet.');
}

// showsImport reports whether the latest import or restore of a node runs or has failed. Older releases do not say.
const showsImport = n => n.alive && ![undefined, 'none', 'finished', 'stopped'].includes(n.info?.import_state);

// askImportSource notes where the import of a node comes from. That stays unknown to a user without IMPORT STATUS.
async function askImportSource(n) {
  if (!showsImport(n)) return;
  const {reply} = await runAt(n, ['IMPORT', 'STATUS']);
  n.importSource = typeof reply === 'string' ? reply.match(/^source:(.*)/m)?.[1] : undefined;
}

// imports lists the source and the state of each import or restore. Among several nodes, it also names the receiver.
function imports() {
  const shown = nodes.filter(showsImport);
  $('imports').hidden = !shown.length;
  rows($('imports').querySelector('table'), shown.map(({name, info, importSource}) => {
    const from = importSource ? `from ${importSource} ` : '';
    const to = nodes.length > 1 ? `to ${name}` : 'to this server';
    return [from + to, el('b', {className: info.import_state === 'failed' ? 'critical' : 'ok'}, info.import_state)];
  }));
}

const catchingUp = n => n.info?.catch_up_shards > 0;

// progressOf describes the catch-up of a node.
function progressOf(info) {
  const received = Number(info.catch_up_snapshot_received_bytes), whole = Number(info.catch_up_snapshot_bytes);
  const snapshots = received ? `, ${bytes(received)}${whole ? ' of ' + bytes(whole) : ''} received` : '';
  return `Catching up: ${short(Number(info.catch_up_entries))} entries behind${snapshots}`;
}

// numbersIn returns the numbers in a list such as "0-3,7" or "none".
const numbersIn = list => [...list.matchAll(/(\d+)(?:-(\d+))?/g)].flatMap(([, first, last = first]) =>
  Array.from({length: last - first + 1}, (_, i) => Number(first) + i));

// rolesOf describes a node's replicas in words: "Follower" for a single shard, and "Leader of 4, follower of 8" for several.
function rolesOf(replicas, single) {
  const held = replicas.filter(r => !r.leaderless && !['none', 'vacant'].includes(r.role)), late = held.filter(r => r.late).length;
  const roles = [...new Set(['leader', ...held.map(r => r.role)])].map(role => [role, held.filter(r => r.role === role).length]).filter(([, count]) => count);
  const word = role => ({learner: 'syncing', 'pre-voting': 'in election', candidate: 'in election'})[role] ?? role;
  const parts = roles.map(([role, count]) => single ? word(role) : ['leader', 'follower'].includes(role) ? `${role} of ${count}` : `${count} ${word(role)}`);
  if (late) parts.push(single ? 'lagging' : `${late} lagging`);
  return (parts.join(', ') || 'no replicas').replace(/^./, c => c.toUpperCase());
}

// figuresOf returns the cells that follow a node's role in the table. Lag is unknown while there is no leader to compare with.
function figuresOf({info, sample = {}}, outage) {
  const lag = Math.max(sample.behind_entries ?? 0, info.catch_up_entries ?? 0), limit = Number(info.maxmemory);
  const cell = (value, title = '', state = '') => el('td', {className: 'n ' + state, title}, value);
  return [
    cell(short(sample.requests ?? sample.calls ?? 0)),
    cell(bytes(sample.memory_bytes ?? 0), limit ? `of ${bytes(limit)}` : 'no limit'),
    cell(sample.disk_free_bytes ? bytes(sample.disk_free_bytes) : '–'),
    cell(outage?.total ? '–' : short(lag), 'Committed log entries that this node has not applied yet', lag > 1000 ? 'warning' : ''),
    cell(info.duva_version?.split('+')[0] ?? '–', info.duva_version),
  ];
}

// map shows the roles and figures of each node. INFO replication has a line for each: "shard3:role=leader,term=2,hwm=6,applied=6".
function map() {
  const info = nodes.find(n => n.here).info, splitting = numbersIn(info.cluster_shards_splitting);
  const single = numbersIn(info.cluster_shard_numbers).length === 1; // as in a replicated cluster, whose users know no shards
  const title = (single ? 'Role' : `Role in shards ${info.cluster_shard_numbers.replaceAll('-', ' to ').replaceAll(',', ', ')}`) +
    (splitting.length ? ` (splitting${single ? '' : ' shard ' + info.cluster_shards_splitting}: see CLUSTER MOVES)` : '');
  $('squares').hidden = single;
  const head = el('tr', {}, el('th', {}, 'Node'), el('th', {}, title), ...['Requests/s', 'Memory', 'Disk free', 'Lag', 'Version'].map(name => el('th', {className: 'n'}, name)));
  $('map').replaceChildren(head, ...nodes.map(n => {
    const outage = outageOf(n), state = n.alive ? outage?.state ?? 'ok' : 'critical';
    const name = el('td', {title: `${n.name} ${n.id}`}, el('span', {className: state}, state === 'ok' ? '● ' : '▲ '), n.name);
    if (!n.alive || !n.info) return el('tr', {}, name, el('td', {colSpan: 6, className: 'critical'}, 'Not responding'));
    const replicas = numbersIn(info.cluster_shard_numbers).map(s => {
      const shard = fields((n.info['shard' + s] ?? 'role=none').split(','), '='), behind = shard.hwm - shard.applied;
      return {role: shard.role, leaderless: outage?.shards.includes(s), late: behind > 1000, title: `${single ? '' : `shard ${s}: `}${shard.role}${behind > 0 ? `, ${behind} entries behind` : ''}`};
    });
    const roles = outage?.total ? '' : el('div', single ? {className: replicas[0].role, title: replicas[0].title} : {}, rolesOf(replicas, single));
    const cells = single ? '' : el('div', {className: 'cells'}, ...replicas.map(r => el('i', {className: r.leaderless ? 'leaderless' : r.late ? 'late' : r.role, title: r.title})));
    return el('tr', {}, name, el('td', {}, outage ? el('div', {className: state}, outage.text) : '', roles, cells,
      catchingUp(n) ? el('small', {className: 'warning'}, progressOf(n.info)) : ''), ...figuresOf(n, outage));
  }));
}

let surveys = [], by = 'Keys'; // the replies to MEMORY SURVEY, each with its db, and what the panel shows of them

$('survey').onclick = guarded(async () => {
  $('survey').disabled = true;
  try {
    period = 0;
    await look(); // a database may have got its first keys since the last look
    surveys = (await all(n => holders().includes(n) ? survey(n) : [])).flatMap(list => list ?? []);
    big();
  } finally {
    $('survey').disabled = false;
  }
});

// survey surveys each database in which a node has keys, one after the other.
async function survey(n) {
  const list = [];
  for (const db of Object.keys(n.info).filter(name => /^db\d+$/.test(name)).map(name => Number(name.slice(2)))) {
    try {
      list.push({db, ...plain((await runAt(n, ['MEMORY', 'SURVEY'], {db})).reply)});
    } catch (e) {
      if (e.status !== 400) throw e;
      list.push({db, error: e.message}); // the user may not select it
    }
  }
  return list;
}

// big shows where the memory is: in which keys, in keys with which prefix, or in which types.
function big() {
  const entries = list => surveys.flatMap(s => [s[list] ?? []].flat().map(e => ({...e, db: s.db})));
  const summed = (list, name, byDatabase) => { // the sums of all nodes together
    const sums = new Map();
    for (const e of entries(list)) {
      const id = JSON.stringify([e[name], byDatabase && e.db]), sum = sums.get(id) ?? {name: e[name], db: e.db, keys: 0, bytes: 0};
      sums.set(id, {...sum, keys: sum.keys + e.keys, bytes: sum.bytes + e.bytes});
    }
    return [...sums.values()];
  };
  const many = e => `${short(e.keys)} key${e.keys === 1 ? '' : 's'}`, inDatabase = e => surveys.some(s => s.db) ? ` in db${e.db}` : '';
  const lists = {
    Keys: () => entries('largest').map(e => [link(e.key, e.db), typeName(e.type) + inDatabase(e), e.bytes]),
    Prefixes: () => [...summed('prefixes', 'prefix', true).map(e => [el('button', {onclick: () => seek(raw(e.name) + ':', e.db)}, text(e.name) + ':'), many(e) + inDatabase(e), e.bytes]),
      ...summed('others', 'prefix').map(e => ['other keys', many(e), e.bytes])],
    Types: () => summed('types', 'type').map(e => [typeName(e.name), many(e), e.bytes]),
  };
  const gaps = surveys.filter(s => s.error).map(s => `Keys in db${s.db} are not included: ${s.error}`);
  if (sharded) gaps.push(...nodes.filter(n => !n.alive).map(n => `${n.name} is not responding, so keys in the shards that it still leads are not included.`));
  $('unsurveyed').textContent = [...new Set(gaps)].join('\n');
  rows($('big').lastElementChild, lists[by]().filter(e => e[2]).sort((a, b) => b[2] - a[2]).slice(0, 8).map(([name, note, size]) => [name, note, bytes(size)]), gaps.length ? '' : 'No keys.');
  refill($('by'), ...Object.keys(lists).map(name => el('button', {ariaPressed: String(name === by), onclick: () => { by = name; big(); }}, name)));
}
