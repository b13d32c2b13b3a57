// What all views know about the nodes.

let nodes = []; // {id, name, here, listed: the cluster does not call it dead, alive: it has answered, info, ...}; a server alone is the only one

// meet updates the list of nodes from the reply to CLUSTER NODES.
function meet(reply) {
  const lines = reply.error || reply === 'PONG' ? [] : reply.trim().split('\n').map(l => l.split(' '));
  const list = lines.map(([id, address, flags]) => ({id, name: address.split('@')[0], here: flags.includes('myself'), listed: !/fail|noaddr/.test(flags)}));
  unlisted = inCluster && !list.length;
  if (!list.length) list.push({id: '', name: location.host, here: true, listed: true});
  nodes = list.map(n => Object.assign(nodes.find(o => o.id === n.id) ?? {}, n)).sort((a, b) => a.name < b.name ? -1 : 1);
}
const where = n => n.here ? {} : {node: n.id};

// runAt runs a command on a node and returns {reply, us}. If another node does not answer, the reply is an error.
async function runAt(n, command, options) {
  try {
    return (await run([command], {...where(n), ...options}))[0];
  } catch (e) {
    if (n.here || e.status !== 502) throw e;
    return {reply: {error: `ERR the node is not responding: ${e.message}`}, us: 0};
  }
}

// all runs f for each node that answers. A node whose answer fails counts as dead until the next time.
const all = f => Promise.all(nodes.filter(n => n.alive).map(async n => {
  try {
    return await f(n);
  } catch (e) {
    if (n.here || e.status !== 502) throw e;
    n.alive = false;
  }
}));

// listing is the command that lists the nodes. A replicated server refuses CLUSTER NODES, so that libraries take it for a single Redis. A
// standalone server would count that error as a failed request, so it gets PING.
let listing = [];
let unlisted = false; // the server has other nodes, but the user may not list them
let period = 0;
let looked = 0; // when the figures arrived

// look asks all nodes for their state in one request. What changes slowly is asked for once in 5 s, because INFO stops all other commands for a
// moment. All browsers do that in the same second, so that the server can give them the same answer.
async function look() {
  if (!nodes.length) {
    const [hello] = await ask([['HELLO', '3']]); // every user may send it
    const forClusters = plain(hello).mode === 'cluster'; // a replicated server that has split still looks like one server
    sharded ||= forClusters;
    listing = !inCluster ? ['PING'] : ['CLUSTER', forClusters ? 'NODES' : 'MEMBERS'];
    meet((await ask([listing]))[0]);
  }
  const asked = nodes.filter(n => n.listed || n.here), now = Math.floor(Date.now() / 5000), whole = now !== period || asked.some(n => !n.info);
  period = now;
  const samples = unit => ['HEALTH', 'SAMPLES', unit, String(lacking(asked.filter(n => n.alive !== false), unit))];
  const commands = [listing, ['HEALTH', 'FINDINGS'], samples('SECONDS')];
  if (whole) commands.push(['INFO', 'server', 'memory', 'stats', 'replication', 'keyspace', 'cluster', 'backup', 'origin', 'duva'], ['SLOWLOG', 'GET', '20'], ['HOTKEYS', 'GET', 'SAMPLED'], ['HEALTH', 'EVENTS', '20'], samples('MINUTES'), ['MEMORY', 'CURVE'], ['MEMORY', 'PREFIXES']);
  else if (nodes.length > 1) commands.push(['INFO', 'replication', 'cluster']);
  let answers;
  try { // the server gives the other nodes 5 s
    answers = await (await post('look', {nodes: asked.map(n => n.here ? '' : n.id), commands}, AbortSignal.timeout(8000))).json();
    looked = Date.now();
  } finally {
    document.body.classList.toggle('stale', !answers);
  }

  let refusal = '';
  asked.forEach((n, i) => {
    const [, findings, seconds, info, slow, hot, events, minutes, curve, prefixes] = answers[i].error ? [] : answers[i].map(a => plain(a.reply));
    const fault = answers[i].error ?? [findings, seconds, info].find(r => r?.error)?.error;
    n.alive = n.here || !fault || fault.startsWith('NOPERM');
    if (n.here) refusal = fault;
    if (typeof info === 'string') n.info = {...whole ? {} : n.info, ...fields(info.split('\r\n').filter(l => l.includes(':')), ':')};
    if (fault) return;
    n.findings = findings;
    collect(n, 'SECONDS', seconds);
    if (minutes?.rows) collect(n, 'MINUTES', minutes);
    if (whole) Object.assign(n, {slow, hot, events, curve, prefixes});
  });
  if (whole) await all(askImportSource);
  forgetOld();
  meet(answers[asked.findIndex(n => n.here)][0].reply);
  for (const n of nodes) if (!n.listed && !n.here) n.alive = false;
  if (nodes.some(n => n.listed && !asked.includes(n))) return look(); // a node has joined or returned

  const name = nodes.find(n => n.here).name;
  $('name').textContent = name;
  document.title = `${name} · Duva`;
  $('overview').className = refusal ? 'blind' : '';
  if (!refusal) return overview();
  say('ok', 'The server is up');
  $('blind').lastElementChild.textContent = refusal;
  if (!location.hash) location.hash = 'keys'; // there is more to see
}

// holders returns the nodes that have each key once. In a replicated server that is any node with a copy, such as the leader.
function holders() {
  const known = nodes.filter(n => n.alive && n.info);
  return sharded ? known : [known.find(n => n.info.replicated_role === 'leader') ?? known.find(n => n.here)].filter(n => n);
}

// limiting returns the node whose maxmemory applies to n: the lowest among the nodes that have all of its shards.
function limiting(n) {
  const shards = o => Object.keys(o.info).filter(name => /^shard\d+$/.test(name) && !/^role=(none|vacant)/.test(o.info[name])), own = shards(n);
  const limit = o => Number(o.info.maxmemory) || Infinity, hasAll = o => own.length && (held => own.every(s => held.includes(s)))(shards(o));
  return nodes.filter(o => o.alive && o.info && hasAll(o)).reduce((lowest, o) => limit(o) < limit(lowest) ? o : lowest, n);
}

// databases returns {keys, expires} of each database that has keys, by its number. It returns null if the user may not count them.
function databases() {
  const sums = new Map();
  for (const [name, line] of holders().flatMap(n => Object.entries(n.info)).filter(([name]) => /^db\d+$/.test(name))) {
    const db = Number(name.slice(2)), own = fields(line.split(','), '='), sum = sums.get(db) ?? {keys: 0, expires: 0};
    sums.set(db, {keys: sum.keys + Number(own.keys), expires: sum.expires + Number(own.expires)});
  }
  return holders().length ? sums : null;
}
