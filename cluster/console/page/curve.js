// The chart of MEMORY CURVE: the estimated hit rate against the memory.

// memoryCurve draws the curve of a node that has had enough reads: preferably one whose own limit applies, and then this one.
function memoryCurve() {
  const able = nodes.filter(n => n.alive && n.info && Array.isArray(n.curve)), known = able.filter(n => n.curve.length > 1);
  const node = known.sort((a, b) => (limiting(b) === b) - (limiting(a) === a) || b.here - a.here)[0];
  const caveat = $('curve').querySelector('p');
  $('curve').hidden = !able.length;
  $('curve').querySelector('figure').hidden = !node;
  if (!node) return void (caveat.textContent = 'The estimate needs more reads. It starts again whenever maxmemory changes.');
  const points = node.curve.map(([size, rate]) => ({size: Number(size), rate: 100 * Number(rate)}));
  const nearest = distance => points.reduce((near, p) => distance(p) < distance(near) ? p : near);
  // The curve may lack points at both ends, but never that of the node's own size, which is the middle of the axis.
  const pointOf = ({info}) => nearest(p => Math.abs(p.size - (Number(info.maxmemory) || Number(info.used_memory))));
  const lowest = limiting(node), today = pointOf(lowest), present = pointOf(node).size, limit = lowest === node ? present : Number(lowest.info.maxmemory);
  const svg = $('curve').querySelector('svg'), note = $('curve').querySelector('b');
  const {width, height} = svg.getBoundingClientRect(), left = 48, right = width - 28, top = 16, bottom = height - 20;
  if (right <= left) return; // the view is hidden

  const low = Math.min(90, 10 * Math.floor(points[0].rate / 10));
  const high = Math.max(low + 10, 10 * Math.ceil(points.at(-1).rate / 10));
  const step = high - low > 50 ? 20 : high - low > 20 ? 10 : 5;
  const x = size => left + (right - left) * (Math.log2(size / present) + 2) / 4;
  const y = rate => bottom - (bottom - top) * (rate - low) / (high - low);
  const parts = [];
  for (let rate = high; rate >= low; rate -= step) {
    parts.push(shape('path', {class: 'grid', d: `M${left},${Math.round(y(rate)) + .5}H${right}`}),
      shape('text', {class: 'y', x: left - 6, y: y(rate) + 4}, rate + '%'));
  }
  for (const size of [.25, .5, 1, 2, 4].map(factor => factor * present)) {
    parts.push(shape('text', {class: 'x', x: x(size), y: height - 3}, bytes(size)));
  }
  if (x(limit) >= left && x(limit) <= right) {
    parts.push(shape('path', {class: 'at', d: `M${x(limit)},${top}V${bottom}`}), shape('text', {class: 'x', x: x(limit), y: top - 5}, 'current'));
  }
  svg.replaceChildren(...parts, shape('path', {d: trace(points.map(p => p.rate), i => x(points[i].size), y)}));

  $('curve').querySelector('span').textContent = 'Estimated hit rate' + (nodes.length > 1 ? ` on ${node.name}` : '');
  caveat.textContent = [
    lowest === node ? '' : `The current limit is ${bytes(limit)}, that of ${lowest.name}.`,
    points[0].size > present * .26 ? `No estimate below ${bytes(points[0].size)}: too few keys were sampled, or data that cannot be evicted would not fit.` : '',
    points.at(-1).size < present * 3.9 ? `No estimate above ${bytes(points.at(-1).size)}: too few keys were sampled.` : '',
  ].join(' ');
  const describe = p => { note.textContent = `${p.rate.toFixed(1)}% with ${bytes(p.size)}`; };
  svg.onpointermove = e => describe(nearest(p => Math.abs(x(p.size) - (e.clientX - svg.getBoundingClientRect().left))));
  svg.onpointerleave = () => describe(today);
  if (!svg.matches(':hover')) describe(today);
}
addEventListener('resize', memoryCurve);
