// The table of MEMORY PREFIXES, with the policy and the evictions.

// prefixTable adds up the reads of all nodes. Each replica counts the same keys and removals, so these come from one node.
function prefixTable() {
  const known = nodes.filter(n => n.alive && n.info && Array.isArray(n.prefixes));
  const node = known.find(n => n.here) ?? known[0], all = known.flatMap(n => n.prefixes);
  $('prefixes').hidden = !node?.prefixes.length;
  if (!node) return;
  $('policy').textContent = `${node.info.maxmemory_policy}, ${short(Number(node.info.evicted_keys))} evicted` +
    (nodes.length > 1 ? ` on ${node.name}` : '');
  rows($('prefixes').querySelector('tbody'), node.prefixes.map(p => {
    const sum = name => all.filter(o => raw(o.prefix) === raw(p.prefix)).reduce((total, o) => total + o[name], 0);
    const reads = sum('hits') + sum('misses'), idle = p['evicted-idle-ms'];
    const saved = p['raw-bytes'] > p.bytes ? ` (${bytes(p['raw-bytes'])} uncompressed)` : '';
    return [p.prefix ? text(p.prefix) : 'other keys', short(p.keys), bytes(p.bytes) + saved, short(reads),
      reads ? (100 * sum('hits') / reads).toFixed(1) + '%' : '–', short(p.expiries), short(p.evictions),
      !p.evictions ? '–' : idle < 1000 ? idle + ' ms' : lasting(idle / 1000)];
  }));
}
