// The command line.

// words splits a line as redis-cli does: "a \x00" and 'b'. It returns null if a quote is open, or closed in the middle of a word.
function words(line) {
  const list = [], encoder = new TextEncoder(), escapes = {n: 10, r: 13, t: 9, b: 8, a: 7};
  const endsWord = c => c === undefined || c === ' ' || c === '\t';
  for (let i = 0; ;) {
    while (i < line.length && endsWord(line[i])) i++;
    if (i >= line.length) return list;
    const arg = [];
    for (let quote = ''; ; i++) {
      const c = line[i];
      if (quote && (c === undefined || c === quote && !endsWord(line[i + 1]))) return null;
      if (!quote && endsWord(c)) break;
      if (c === quote) quote = '';
      else if (!quote && (c === '"' || c === "'")) quote = c;
      else if (quote === '"' && c === '\\' && /^x[0-9a-f]{2}/i.test(line.slice(i + 1))) { arg.push(parseInt(line.slice(i + 2, i + 4), 16)); i += 3; }
      else if (quote && c === '\\' && line[i + 1] !== undefined && (quote === '"' || line[i + 1] === "'")) arg.push(...escapes[line[++i]] && quote === '"' ? [escapes[line[i]]] : encoder.encode(line[i]));
      else { const whole = String.fromCodePoint(line.codePointAt(i)); arg.push(...encoder.encode(whole)); i += whole.length - 1; }
    }
    try { list.push(new TextDecoder('utf-8', {fatal: true, ignoreBOM: true}).decode(new Uint8Array(arg))); } catch { list.push({bytes: btoa(String.fromCharCode(...arg))}); }
  }
}

// lines writes a reply as redis-cli does, as an escaped text.
function lines(v, indent = '') {
  if (v === null) return '(nil)';
  const pairs = Array.isArray(v) ? null : v.map, list = pairs ?? v;
  if (typeof v === 'number') return Number.isInteger(v) ? `(integer) ${v}` : `(double) ${v}`;
  if (typeof v === 'boolean') return `(${v})`;
  if (v.error !== undefined) return `(error) ${doubled(v.error)}`;
  if (!indent && ['OK', 'PONG', 'QUEUED'].includes(v)) return v;
  if (v.cut) return text(v);
  if (!Array.isArray(list)) return indent || !/\n/.test(v) ? `"${text(wire(doubled(raw(v))))}"` : escaped(raw(v), true);
  if (!list.length) return pairs ? '(empty map)' : '(empty array)';
  const width = String(list.length).length, inner = indent + ' '.repeat(width + 2);
  return list.map((e, i) => (i ? indent : '') + String(i + 1).padStart(width) + (pairs ? `# ${lines(e[0], inner)}\x20=> ${lines(e[1], inner)}` : `) ${lines(e, inner)}`)).join('\n');
}

const past = []; // the last 200 commands
let place = 0;
let selected = 0; // the database of the shell

// Each command of the shell has a connection of its own. These commands would change that connection and nothing else.
const fleeting = /^(multi|exec|discard|watch|unwatch|auth|hello .+|reset|quit|readonly|readwrite|asking|client (setname|setinfo|no-evict|no-touch|caching))( |$)/;

// In a cluster these commands concern only the node that runs them. Those of ofShards do so only if the cluster is sharded.
const ofNode = new RegExp('^(info|role|save|bgsave|bgrewriteaof|lastsave|shutdown|debug|(config|slowlog|commandlog|latency|hotkeys|health|import) (?!help)\\S+|origin (list|remove)|' +
  'client (list|kill|pause|unpause|unblock)|memory (doctor|stats|purge|malloc-stats)|acl (log|save)|script (kill|exists)|function (kill|stats)|' +
  'cluster (reset|failover|replicate|saveconfig|myid|myshardid|links|countkeysinslot|getkeysinslot|slot-stats))( |$)');
const ofShards = /^(dbsize|keys|scan|randomkey|flushall|flushdb|memory survey|script (load|flush)|pubsub (?!help)\S+|(eval|evalsha|fcall)(_ro)? \S+ 0)( |$)/;

let shared; // the settings that CONFIG SET changes on all nodes

async function lookAtSettings() {
  await look();
  shared = await (await post('shared')).json();
  offerNodes();
}

// reachOf returns {local: the command would leave out the other nodes, note: what it does to them nevertheless}.
function reachOf(command) {
  const all = command.map(w => text(w).toLowerCase().replace(/\s/g, '_')), start = all.slice(0, 3).join(' ');
  if (!inCluster || !shared) return {};
  if (!start.startsWith('config set ')) return {local: ofNode.test(start) || sharded && ofShards.test(start)};
  const names = all.filter((_, i) => i && i % 2 === 0), own = names.filter(name => !shared.includes(name));
  const notes = names.map(name => shared.includes(name) ? `${name} applies to all nodes.`
    : name === 'maxmemory' ? 'Nodes with the same keys obey the lowest maxmemory among them: a lower value affects them all, and a higher one is needed on each.' : '');
  const note = notes.filter(n => n).join(' ');
  return {local: own.length > 0, note: note && [note, ...own.map(name => `${name} is set per node.`)].join(' ')};
}

// offerNodes says which nodes the command on the line concerns. If that is one, it lets the user choose which.
function offerNodes() {
  const select = $('on'), choices = [...nodes.map(n => [n.here ? '' : n.id, n.name + (n.here ? ' (this node)' : '')]), ...nodes.length > 1 ? [['*', 'all nodes']] : []];
  if (choices.map(c => c[0]).join() !== [...select.options].map(o => o.value).join()) {
    select.replaceChildren(...choices.map(([value, title]) => el('option', {value}, title)));
    select.value = '';
  }
  const {local, reach} = routeOf(words($('command').value) ?? [], select.value);
  $('scope').hidden = !reach;
  $('scope').firstChild.textContent = '▲ ' + reach;
  select.parentNode.hidden = !local;
}
$('command').addEventListener('input', offerNodes);
$('on').oninput = offerNodes;

// routeOf returns the nodes that are to run a command, and a sentence about its reach. on is the user's choice of a node.
function routeOf(command, on) {
  const {local, note} = reachOf(command), here = nodes.filter(n => n.here), choice = local ? on : '';
  const targets = choice === '*' ? [...nodes.filter(n => !n.here), ...here] : choice ? nodes.filter(n => n.id === choice) : here; // SHUTDOWN ends this node last
  const reach = note || (!local ? '' : choice === '*' ? 'This command runs on every node, one at a time.' : `This command applies only to node ${targets[0]?.name}, not the whole cluster.`);
  return {targets, local, reach};
}

function print(...parts) {
  $('out').append(...parts);
  while ($('out').children.length > 500) $('out').firstElementChild.remove();
  $('out').scrollTop = $('out').scrollHeight;
}

// The browser would join the lines of a pasted text, and so turn the later commands into arguments of the first.
$('command').onpaste = e => {
  if (!/[\r\n]/.test(e.clipboardData.getData('text/plain').trim())) return;
  e.preventDefault();
  $('hint').textContent = 'The pasted text has several lines. Paste one line at a time.';
};

let lastRun = Promise.resolve(); // each command waits for the previous one, which may be a SELECT

$('line').onsubmit = e => {
  e.preventDefault();
  const line = $('command').value.trim(), command = words(line), on = $('on').value;
  if (!line) return;
  if (!command) return void ($('hint').textContent = `A closing quotation mark is missing, or is not followed by a space. Put JSON in single quotes: '{"a":1}'.`);
  if (line !== past.at(-1)) past.push(line);
  place = past.splice(0, past.length - 200) && past.length;
  $('command').value = $('hint').textContent = '';
  $('scope').hidden = true;
  const next = guarded(() => runLine(line, command, on));
  lastRun = lastRun.then(next, next);
};

// runLine runs a command, and prints its line and its replies.
async function runLine(line, command, on) {
  const prompt = $('line').querySelector('label'), db = selected, [name, argument] = command.map(w => text(w).toLowerCase());
  print(el('p', {}, `${prompt.textContent} ${line}`));
  if (fleeting.test(argument === undefined ? name : `${name} ${argument}`)) {
    return print(el('pre', {className: 'bad'}, lines({error: 'ERR this command needs a connection of its own, for example that of redis-cli'})));
  }
  if (!shared) await lookAtSettings();
  const {targets, local, reach} = routeOf(command, on);
  if (reach) print(el('small', {className: 'warning'}, reach));
  const options = {db};
  for (const n of targets) {
    const result = await runAsking(n, command, options, reach);
    if (name === 'select' && result.reply === 'OK') {
      selected = Number(argument);
      prompt.textContent = selected ? `[${selected}]>` : '>';
    }
    print(el('pre', {className: result.reply?.error ? 'bad' : ''}, ...result.verbatim ? [visible(result.reply.replaceAll('\r\n', '\n'), true)] : marked(lines(result.reply))), el('small', {}, (local ? `${n.name}, ` : '') + micros(result.us)));
    if (/^(LOCKED|CONFIRM) /.test(result.reply?.error)) break;
  }
}

// runAsking runs a command, and asks the user if the server wants that. A confirmation stays in options, for the next node.
async function runAsking(n, command, options, reach) {
  const name = text(command[0]).toUpperCase(), question = name === 'FLUSHDB' ? `Run FLUSHDB on database ${options.db}?` : `Run ${name}?`;
  let result = await runAt(n, command, options);
  if (result.reply?.error?.startsWith('LOCKED') && changes === 'locked' && await unlock(reach)) result = await runAt(n, command, options);
  if (!result.reply?.error?.startsWith('CONFIRM') || !await confirmed(question, `${reach} This cannot be undone.`.trim(), 'Run', location.host)) return result;
  options.confirm = location.host;
  return runAt(n, command, options);
}

$('command').onkeydown = e => {
  const step = {ArrowUp: -1, ArrowDown: 1}[e.key];
  if (!step || !past.length) return;
  e.preventDefault();
  place = Math.min(past.length, Math.max(0, place + step));
  e.target.value = past[place] ?? '';
  offerNodes();
};

// syntax writes the arguments of COMMAND DOCS in the usual way: key [EX seconds | PX milliseconds] [field value ...]
function syntax(list, between = ' ') {
  return list.map(a => {
    let s = a.arguments ? syntax(a.arguments, a.type === 'oneof' ? ' | ' : ' ') : a.type === 'pure-token' ? '' : a.display_text ?? a.name;
    if (a.token) s = a.token + (s ? ' ' + s : '');
    if (a.flags?.includes('multiple')) s += ` [${s} ...]`;
    return a.flags?.includes('optional') ? `[${s}]` : a.type === 'oneof' && !a.token ? `<${s}>` : s;
  }).join(between);
}

const docs = Object.create(null);
$('command').oninput = guarded(async () => {
  const [name, sub] = ($('command').value.match(/\S+/g) ?? []).map(w => w.toLowerCase());
  $('hint').textContent = '';
  if (!name || !/^[a-z_.-]+$/.test(name)) return;
  docs[name] ??= ask([['COMMAND', 'DOCS', name]]).then(r => plain(r[0])[name]);
  let about = await docs[name], title = name;
  if (!about || !$('command').value.trim().toLowerCase().startsWith(name)) return;
  if (about.subcommands) {
    const chosen = about.subcommands[`${name}|${sub}`];
    if (!chosen) return void ($('hint').textContent = `${name.toUpperCase()} ${Object.keys(about.subcommands).map(s => s.split('|')[1].toUpperCase()).join(' | ')}`);
    [about, title] = [chosen, `${name} ${sub}`];
  }
  $('hint').replaceChildren(el('b', {}, `${title.toUpperCase()} ${syntax(about.arguments ?? [])}`), el('br'), about.summary);
});
