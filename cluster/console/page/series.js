// Time series. The server aggregates the samples into buckets, so a chart costs the page the same for any number of them.
// Timestamps may exceed 2^53, so they are BigInts here.

const buckets = 400;
const periods = {All: Infinity, '30 days': 2592e6, '24 h': 864e5, '1 h': 36e5, '5 min': 3e5}; // each ends at the last sample

const rounded = v => typeof v !== 'number' ? text(v) : v && (Math.abs(v) >= 1e12 || Math.abs(v) < 1e-4) ? v.toExponential(3) : v.toLocaleString('en', {maximumSignificantDigits: 7});
const stamp = t => timeIn(t) || String(t);
function millis(n) {
  const [unit, name] = [[864e5, 'day'], [36e5, 'hour'], [6e4, 'minute'], [1e3, 'second'], [1, 'millisecond']].find(([unit]) => n % unit === 0);
  return plural(n / unit, name);
}

types['TSDB-TYPE'] = {label: 'series', show: showSeries};

// showSeries shows a chart of the period that i.form names, or of the range [from, to] that it holds after a zoom.
async function showSeries(i) {
  const turn = i.turn = {}, key = wire(i.key), where = {db: i.db};
  const [reply, newest] = await ask([['TS.INFO', key], ['TS.REVRANGE', key, '-', '+', 'COUNT', '5']], where);
  if (i !== item) return;
  if (!reply.map) return showInstead(text(reply));
  const info = Object.fromEntries(reply.map), first = BigInt(info.firstTimestamp), last = BigInt(info.lastTimestamp);
  const offered = Object.keys(periods).filter(name => name === 'All' || timeIn(last) && periods[name] < last - first), period = offered.includes(i.form) ? i.form : 'All';
  const zoomed = Array.isArray(i.form), [from, to] = zoomed ? i.form : [period === 'All' ? first : last - BigInt(periods[period]), last];
  const range = ['TS.RANGE', key, String(from), String(to)];
  let [points] = await ask([[...range, 'COUNT', String(buckets + 1)]], where), step = 0n;
  if (points.length > buckets) {
    step = (to - from) / BigInt(buckets) + 1n;
    [points] = await ask([[...range, 'ALIGN', 'start', 'AGGREGATION', 'avg,min,max', String(step)]], where);
  }
  if (i !== item || turn !== i.turn) return;
  const choose = guarded(form => showSeries(Object.assign(i, {form}))), svg = shape('svg', {role: 'img', 'aria-label': 'Values against time'});
  const plot = el('figure', {className: 'plot'}, el('figcaption', {}, el('span', {}, step ? `Average and range per ${step < 1000 ? millis(Number(step)) : 'about ' + lasting(Number(step) / 1000)}. Drag to zoom in.` : 'Samples'), ' ', el('b')), svg);
  const facts = [['Samples', figure('', info.totalSamples)], ['Retention', Number(info.retentionTime) ? millis(Number(info.retentionTime)) : 'unlimited'], ['Duplicate policy', text(info.duplicatePolicy)],
    ...info.sourceKey === null ? [] : [['Compacted from', link(info.sourceKey, i.db)]],
    ...info.rules.map.map(([name, [length, how]]) => [`${text(how)} per ${millis(Number(length))}`, link(name, i.db)])];
  $('value').replaceChildren(points.length ? plot : remark(Array.isArray(points) ? `There is no sample${info.totalSamples ? ' in this range' : ''}.` : text(points)),
    factTable(['Figure', 'Value'], facts),
    info.labels.map.length ? factTable(['Label', 'Value'], info.labels.map.map(pair => pair.map(nameOf))) : '',
    newest.length ? factTable(['Latest samples', 'Value'], newest.map(([t, v]) => [stamp(t), text(v)])) : '');
  $('pages').hidden = true;
  $('form').hidden = !zoomed && offered.length < 2;
  refill($('form'), ...offered.map(name => el('button', {ariaPressed: String(!zoomed && name === period), onclick: () => choose(name)}, name)));
  if (points.length) new ResizeObserver(() => drawSeries(plot, points, from, to, choose)).observe(plot);
}

// drawSeries draws points, each of which is [timestamp, value] or [timestamp, average, minimum, maximum]. A value that is not finite leaves a gap.
function drawSeries(plot, points, from, to, zoom) {
  const svg = plot.querySelector('svg'), note = plot.querySelector('b'), {width, height} = svg.getBoundingClientRect();
  const column = n => points.map(p => typeof (p[n] ?? p[1]) === 'number' ? p[n] ?? p[1] : null), [values, lows, highs] = [1, 2, 3].map(column);
  const known = [...lows, ...highs].filter(v => v !== null), [min, max] = known.length ? [Math.min(...known), Math.max(...known)] : [0, 0];
  const quarter = Math.max(max / 4 - min / 4, Math.abs(max) / 1e6) || 1, power = 10 ** Math.floor(Math.log10(quarter)), unit = power * ([1, 2, 5].find(m => m * power >= quarter) ?? 10);
  const low = Math.floor(min / unit), lines = Math.max(1, Math.ceil(max / unit) - low), ticks = Array.from({length: lines + 1}, (_, j) => (low + j) * unit || 0);
  const left = 12 + 6 * Math.max(...ticks.map(v => rounded(v).length)), right = width - 6, top = 8, bottom = height - 20, length = Number(to - from);
  if (right <= left) return; // the view is hidden
  const x = j => left + (right - left) * (length ? Number(BigInt(points[j][0]) - from) / length : .5), y = v => bottom - (bottom - top) * (v / unit - low) / lines;
  const timeAt = at => from + BigInt(Math.round(length * Math.min(1, Math.max(0, (at - left) / (right - left)))));
  const band = points.map((_, j) => lows[j] === null || highs[j] === null ? '' : `M${x(j).toFixed(1)},${y(lows[j]).toFixed(1)}V${y(highs[j]).toFixed(1)}`).join('');
  const cursor = shape('path', {class: 'at'}), middle = (left + right) / 2;
  svg.replaceChildren(...ticks.flatMap(v => [shape('path', {class: 'grid', d: `M${left},${Math.round(y(v)) + .5}H${right}`}), shape('text', {class: 'y', x: left - 6, y: y(v) + 4}, rounded(v))]),
    shape('text', {x: left, y: height - 3}, stamp(from)), width > 500 && length ? shape('text', {class: 'x', x: middle, y: height - 3}, stamp(timeAt(middle))) : '', shape('text', {class: 'y', x: right, y: height - 3}, stamp(to)),
    shape('path', {class: 'band', d: band}), shape('path', {d: trace(values, x, y)}), cursor);

  let pressed = null;
  const offset = e => e.clientX - svg.getBoundingClientRect().left;
  svg.onpointerdown = e => { pressed = offset(e); };
  svg.onpointermove = e => {
    const at = offset(e), j = [...points.keys()].reduce((a, b) => Math.abs(x(b) - at) < Math.abs(x(a) - at) ? b : a), [t, value, ...extremes] = points[j];
    cursor.setAttribute('d', (pressed === null ? [x(j)] : [pressed, at]).map(at => `M${at},${top}V${bottom}`).join(''));
    note.textContent = `${stamp(t)}: ${rounded(value)}` + (extremes.length ? ` (${extremes.map(rounded).join(' to ')})` : '');
  };
  svg.onpointerup = e => {
    if (pressed !== null && Math.abs(offset(e) - pressed) > 5) zoom([pressed, offset(e)].sort((a, b) => a - b).map(timeAt));
    pressed = null;
  };
  svg.onpointerleave = () => { pressed = null; note.textContent = ''; cursor.setAttribute('d', ''); };
}
