// The past of the nodes, and the charts that show it.

// A span is the time that the charts cover. A slot is the number of a second or of a minute since 1970.
const spans = {SECONDS: {title: '15 min', step: 1000, kept: 900}, MINUTES: {title: '24 h', step: 60000, kept: 1440}};
const causes = ['disk', 'majority', 'leader', 'origin', 'other'], timeOf = cause => `request_${cause}_usec`;
const waits = {disk: ['disk wait'], majority: ['quorum wait', 'Quorum wait is the wait for a majority of replicas.'],
  leader: ['leader wait', 'Leader wait is the wait for the leader to answer a forwarded request.'], origin: ['origin wait', 'Origin wait is the wait for the backing database or service.']};
const causeName = cause => waits[cause]?.[0] ?? cause;
const recorded = ['requests', 'request_p50_usec', 'request_p99_usec', 'request_longest_usec', ...causes.map(timeOf), 'errors', 'hits', 'misses', 'memory_bytes', 'keys', 'clients', 'blocked_clients'];
const formerly = {requests: 'calls', request_p50_usec: 'p50_usec', request_p99_usec: 'p99_usec', request_longest_usec: 'longest_usec'}; // for nodes of release 0.5.0
let span = 'SECONDS';

// pasts has the samples of each node by its name: {shift, SECONDS: {slot: figures}, MINUTES: {slot: figures}}. A node loses its own samples
// when it dies, so the page keeps them until they leave the span, also through a reload.
let pasts = throughReload(recorded, () => pasts) ?? {}; // another release may record other figures

// lacking returns how many samples to ask the nodes for. There are only two answers, so that browsers send the same question.
const few = 10, isCurrent = (n, unit) => Date.now() - n.collected?.[unit] < (few - 2) * spans[unit].step;
const lacking = (list, unit) => list.every(n => isCurrent(n, unit)) ? few : spans[unit].kept;

// collect adds a reply to HEALTH SAMPLES to the past of a node.
function collect(n, unit, {from, names, rows}) {
  const {step} = spans[unit], past = pasts[n.name] ??= {shift: 0, SECONDS: {}, MINUTES: {}}, end = from + step * rows.length;
  if (unit === 'SECONDS' && rows.length) {
    // The shift moves the node's samples to whole seconds, and to the browser's time if the clocks are far apart.
    const far = time => Math.abs(Date.now() - time) > 15000, shifted = end + past.shift;
    if (far(shifted) || Math.abs(shifted - 1000 * Math.round(shifted / 1000)) > 400) past.shift = 1000 * Math.round((far(end) ? Date.now() : end) / 1000) - end;
  }
  const first = Math.round((from + past.shift) / step) + 1, columns = recorded.map(name => names.indexOf(names.includes(name) ? name : formerly[name]));
  rows.forEach((row, i) => { past[unit][first + i] = columns.map(c => row[c] ?? 0); });
  if (rows.length !== few || isCurrent(n, unit)) n.collected = {...n.collected, [unit]: Date.now()};
  if (unit === 'SECONDS' && rows.length) n.sample = Object.fromEntries(names.map((name, i) => [name, rows.at(-1)[i]]));
  if (rows.length) n.newest = {...n.newest, [unit]: first + rows.length - 1};
}

// forgetOld deletes the samples that have left their span, and the nodes that have no others.
function forgetOld() {
  for (const [name, past] of Object.entries(pasts)) {
    for (const [unit, {step, kept}] of Object.entries(spans)) {
      const oldest = Date.now() / step - kept - 30;
      for (const slot in past[unit]) if (slot < oldest) delete past[unit][slot]; else break; // numbers come in their order
    }
    if (!Object.keys(past.SECONDS).length && !Object.keys(past.MINUTES).length) delete pasts[name];
  }
}

// slotsOf returns the slots to show, at most count. They end where all nodes that answer have a sample, so that the last sum is complete.
function slotsOf(unit, count = spans[unit].kept) {
  const newest = nodes.filter(n => n.alive && n.newest?.[unit]).map(n => n.newest[unit]);
  if (!newest.length) return [];
  const end = Math.max(Math.min(...newest), Math.max(...newest) - 3);
  const first = Math.max(end - count + 1, Math.min(end, ...Object.values(pasts).map(past => Number(Object.keys(past[unit])[0] ?? end))));
  return Array.from({length: end - first + 1}, (_, i) => first + i);
}

const add = (a, b) => a + b;

// series returns a figure of some nodes together for each slot: the sum, or the highest value. It is null where none of them has a sample.
function series(unit, slots, figure, join = add, of = Object.values(pasts)) {
  const column = recorded.indexOf(figure);
  return slots.map(slot => of.reduce((all, past) => past[unit][slot] ? join(all ?? 0, past[unit][slot][column]) : all, null));
}

function shape(tag, attributes, ...kids) {
  const e = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) e.setAttribute(name, value);
  e.append(...kids);
  return e;
}

// trace returns the path through some values. It has a gap where a value is null, and a dot for a value between two gaps.
const trace = (values, x, y) => values.map((v, i) => v === null ? '' : `${(values[i - 1] ?? null) === null ? 'M' : 'L'}${x(i).toFixed(1)},${y(v).toFixed(1)}h0`).join('');

// spark returns a small line without axes. Changes of less than a twentieth stay small.
function spark(values) {
  const known = values.filter(v => v !== null), low = Math.min(...known), high = Math.max(...known), range = Math.max(high - low, high / 20, 1);
  const d = known.length < 2 ? '' : trace(values, i => 100 * i / (values.length - 1), v => 29 - 27 * (v - low) / range);
  return shape('svg', {viewBox: '0 0 100 31', preserveAspectRatio: 'none', 'aria-hidden': true}, shape('path', {d}));
}

// A scale has the values that the vertical axis names, and returns the height of a value from 0 to 1.
function linearScale(high) {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, high / 4))), step = power * [1, 2, 5, 10].find(m => 4 * m * power >= high);
  const ticks = Array.from({length: Math.max(1, Math.ceil(high / step)) + 1}, (_, i) => i * step);
  return {ticks, height: v => v / ticks.at(-1), label: short};
}
function timeScale(high) {
  const powers = Math.max(2, Math.ceil(Math.log10(Math.max(1, high))));
  return {ticks: Array.from({length: powers + 1}, (_, i) => 10 ** i), height: v => Math.log10(Math.max(1, v)) / powers, label: v => micros(v).replace('.0', '')};
}

// chart draws a figure with both axes. layers are [{name, values}], each a line or, with a floor, an area. describe returns the text for a slot.
function chart(figure, slots, scale, layers, describe) {
  const svg = figure.querySelector('svg'), note = figure.querySelector('b'), {width, height} = svg.getBoundingClientRect(), {step} = spans[span];
  const left = 48, right = width - 6, top = 8, bottom = height - 20, end = slots.at(-1) ?? Math.floor(Date.now() / step), length = Math.max(59, slots.length - 1);
  if (right <= left) return; // the view is hidden
  const across = slot => right - (right - left) * (end - slot) / length, x = i => across(slots[i]), y = v => bottom - (bottom - top) * scale.height(v);
  const parts = scale.ticks.flatMap(v => [shape('path', {class: 'grid', d: `M${left},${Math.round(y(v)) + .5}H${right}`}), shape('text', {class: 'y', x: left - 6, y: y(v) + 4}, scale.label(v))]);
  const every = [10, 15, 30, 60, 120, 180, 360, 720].find(n => n * (right - left) / length >= 70) ?? 720, zone = new Date().getTimezoneOffset() * 60000 / step;
  for (let slot = end - length; slot <= end; slot++) {
    if ((slot - zone) % every) continue;
    parts.push(shape('path', {class: 'grid', d: `M${Math.round(across(slot)) + .5},${bottom}v4`}));
    if (across(slot) < width - 28) parts.push(shape('text', {class: 'x', x: across(slot), y: height - 3}, clock(slot * step).slice(0, every * step < 60000 ? 8 : 5)));
  }
  for (const {name, values, floor} of slots.length ? layers : []) {
    if (floor) parts.push(shape('path', {class: 'area ' + name, d: trace(values, x, y) + floor.map((v, i) => `L${x(i).toFixed(1)},${y(v).toFixed(1)}`).reverse().join('') + 'Z'}));
    parts.push(shape('path', {class: name, d: trace(floor && layers.length > 1 ? values.map((v, i) => v > floor[i] ? v : null) : values, x, y)}));
  }
  const cursor = shape('path', {class: 'at'});
  svg.replaceChildren(...parts, cursor);
  const point = () => {
    const i = slots.length - 1 - Math.round((right - figure.pointer) / (right - left) * length), inside = i in slots;
    cursor.setAttribute('d', inside ? `M${x(i)},${top}V${bottom}` : '');
    note.textContent = inside ? `${clock(slots[i] * step)}: ${describe(i)}` : slots.length ? '' : 'no samples yet';
  };
  svg.onpointermove = e => { figure.pointer = e.clientX - svg.getBoundingClientRect().left; point(); };
  svg.onpointerleave = () => { figure.pointer = undefined; point(); };
  point();
}

// colored lists the nodes in the order of their colors. It includes dead nodes and only grows, so that no node changes color.
const colored = [];
const colorOf = name => 'node' + colored.indexOf(name) % 6;

// gapOf describes the period for which a node has no samples, or returns ''. Nodes never start or reply at quite the same
// time, so it ignores up to three slots unless the node is down.
function gapOf(n, slots) {
  const absent = slots.filter(slot => !pasts[n.name]?.[span][slot]), time = slot => clock(slot * spans[span].step);
  if (absent.length <= (n.alive ? 3 : 0)) return '';
  if (absent.length === slots.length) return `${n.name} for the whole period`;
  const runs = absent.filter((slot, i) => absent[i - 1] !== slot - 1).map(first => [first, absent.find((slot, i) => slot >= first && absent[i + 1] !== slot + 1)])
    .filter(([first, last]) => last - first >= 3 || !n.alive && last === slots.at(-1)).slice(-3)
    .map(([first, last]) => first === slots[0] ? `before ${time(last + 1)}` : last === slots.at(-1) ? `since ${time(first)}` : `from ${time(first)} to ${time(last)}`);
  return runs.length ? `${n.name} ${runs.join(' and ')}` : '';
}

// traffic draws the requests of each node on top of each other, and the latency of the slowest node.
function traffic() {
  const slots = slotsOf(span), drawn = Object.keys(pasts).sort().filter(name => slots.some(slot => pasts[name][span][slot]));
  const names = [...new Set([...nodes.map(n => n.name), ...drawn])].sort();
  colored.push(...names.filter(name => !colored.includes(name)));
  let calls = slots.map(() => 0);
  const layers = drawn.map(name => {
    const floor = calls;
    calls = series(span, slots, 'requests', add, [pasts[name]]).map((v, j) => floor[j] + v);
    return {name: colorOf(name), values: calls, floor};
  });
  $('legend').replaceChildren(...names.length < 2 ? [] : names.map(name => el('em', {className: colorOf(name)}, name + (nodes.some(n => n.name === name && n.alive) ? '' : ' (down)'))));
  const gaps = nodes.map(n => gapOf(n, slots)).filter(gap => gap);
  $('missing').textContent = gaps.length ? `▲ Missing from these charts: the history of ${gaps.join(', and of ')}.` : '';
  $('slowest').hidden = names.length < 2;
  chart($('calls'), slots, linearScale(Math.max(0, ...calls)), layers, i => short(calls[i]) + '/s');

  const [p50, p99, longest] = ['request_p50_usec', 'request_p99_usec', 'request_longest_usec'].map(name => series(span, slots, name, Math.max).map((v, i) => calls[i] || v ? v : null));
  chart($('times'), slots, timeScale(Math.max(0, ...p99, ...longest)), [{name: 'longest', values: longest}, {name: 'p50', values: p50}, {name: 'p99', values: p99}],
    i => p99[i] === null ? 'no requests' : [p50, p99, longest].map(l => micros(l[i])).join(', '));
  drawCauses(slots, calls);
  for (const button of $('span').children) button.ariaPressed = String(button.value === span);
}

// drawCauses draws the mean time of a request, with its causes on top of each other. The legend has their shares in the whole span.
function drawCauses(slots, requests) {
  const times = causes.map(cause => series(span, slots, timeOf(cause))), sums = times.map(list => list.reduce(add, 0)), whole = sums.reduce(add);
  const mean = (c, i) => times[c][i] / Math.max(1, requests[i]), seen = [...causes.keys()].filter(c => sums[c]);
  let top = slots.map(() => 0);
  const layers = seen.map(c => {
    const floor = top;
    top = floor.map((v, i) => v + mean(c, i));
    return {name: 'for-' + causes[c], values: top, floor};
  });
  $('shares').replaceChildren(...seen.map(c => el('em', {className: 'for-' + causes[c]}, `${causeName(causes[c])} ${Math.round(100 * sums[c] / whole)}%`)));
  const explained = seen.flatMap(c => waits[causes[c]]?.[1] ?? []);
  $('waits').textContent = (explained.length ? ['Percentages are shares of request time.', ...explained] : []).join(' ');
  chart($('causes'), slots, {...linearScale(Math.max(0, ...top)), label: v => v ? micros(v).replace('.0', '') : '0'}, layers, i => top[i] ? micros(top[i]) : 'no requests');
}
$('span').append(...Object.entries(spans).map(([value, {title}]) => el('button', {value, onclick: () => { span = value; traffic(); }}, title)));
addEventListener('resize', traffic);
