package timeseries

import (
	"math"
	"slices"
)

// model is a time series as a plain list of its visible samples. Its queries follow the manual, one bucket at a time.
type model struct {
	samples   []Sample
	retention int64
}

func (m *model) floor() int64 {
	if len(m.samples) == 0 || m.retention == 0 {
		return 0
	}
	return m.samples[len(m.samples)-1].Time - m.retention
}

func (m *model) trim() {
	if floor := m.floor(); len(m.samples) > 0 && m.samples[0].Time < floor {
		m.delete(0, floor-1)
	}
}

// add applies the policy LAST, and reports whether the sample is within the retention period.
func (m *model) add(s Sample) bool {
	if s.Time < m.floor() {
		return false
	}
	i, found := slices.BinarySearchFunc(m.samples, s.Time, func(s Sample, t int64) int { return int(s.Time - t) })
	if !found {
		m.samples = slices.Insert(m.samples, i, s)
	} else if isNumber(s.Value) {
		m.samples[i] = s
	}
	m.trim()
	return true
}

func (m *model) delete(from, to int64) int {
	n := len(m.samples)
	m.samples = slices.DeleteFunc(m.samples, func(s Sample) bool { return from <= s.Time && s.Time <= to })
	return n - len(m.samples)
}

// query returns the rows of a query, each starting with its timestamp.
func (m *model) query(q Query) (rows [][]float64) {
	var passed []Sample
	for _, s := range m.samples {
		if q.From <= s.Time && s.Time <= q.To && (q.times == nil || slices.Contains(q.times, s.Time)) &&
			(!q.byValue || q.low <= s.Value && s.Value <= q.high) {
			passed = append(passed, s)
		}
	}
	if len(q.Aggregators) > 0 {
		rows = m.aggregate(q, passed)
	} else {
		for _, s := range passed {
			rows = append(rows, []float64{float64(s.Time), s.Value})
		}
	}
	if q.Reverse {
		slices.Reverse(rows)
	}
	return rows[:min(int64(len(rows)), q.limit())]
}

func numbersOf(all []Sample) []Sample {
	return slices.DeleteFunc(slices.Clone(all), func(s Sample) bool { return math.IsNaN(s.Value) })
}

func (m *model) aggregate(q Query, passed []Sample) (rows [][]float64) {
	from, to, line := int64(math.MaxInt64), int64(-1), numbersOf(m.samples)
	if len(passed) > 0 {
		from, to = passed[0].Time, passed[len(passed)-1].Time
	}
	if q.empty && slices.Contains(q.Aggregators, TWA) && len(line) > 0 && q.From <= q.To {
		if first, last := line[0].Time, line[len(line)-1].Time; first <= q.To && q.From <= last {
			from, to = min(from, max(first, q.From)), max(to, min(last, q.To))
		}
	}
	if from > to {
		return nil
	}
	previous := math.NaN()
	for start := from - ((from-q.alignment)%q.duration+q.duration)%q.duration; start <= to; start += q.duration {
		n := 0
		for n < len(passed) && passed[n].Time < start+q.duration {
			n++
		}
		numbers, reported := numbersOf(passed[:n]), q.empty
		if len(numbers) > 0 {
			previous = numbers[len(numbers)-1].Value
		}
		row := []float64{float64(max(start, 0) + q.duration*q.halves/2)}
		for _, g := range q.Aggregators {
			v, seen := reduce(g, numbers, n)
			if reported = reported || seen; g == Last {
				v = previous
			} else if g == TWA {
				v = meanOfLine(line, max(start, q.From), min(start+q.duration, q.To))
			}
			row = append(row, v)
		}
		if passed = passed[n:]; reported {
			rows = append(rows, row)
		}
	}
	return rows
}

// reduce aggregates the numbers among a bucket's samples, and reports whether any sample counts.
func reduce(g Aggregator, numbers []Sample, samples int) (v float64, seen bool) {
	n, sum, squares, low, high := float64(len(numbers)), 0.0, 0.0, math.Inf(1), math.Inf(-1)
	for _, s := range numbers {
		sum, low, high = sum+s.Value, min(low, s.Value), max(high, s.Value)
	}
	for _, s := range numbers {
		squares += (s.Value - sum/n) * (s.Value - sum/n)
	}
	switch {
	case g == CountNaN:
		return float64(samples) - n, samples > len(numbers)
	case g == CountAll:
		return float64(samples), samples > 0
	case n == 0 && (g == Sum || g == Count):
		return 0, false
	case n == 0:
		return math.NaN(), false
	}
	return [...]float64{Min: low, Max: high, Range: high - low, Sum: sum, Avg: sum / n, Count: n, First: numbers[0].Value,
		VarP: squares / n, VarS: squares / max(n-1, 1), StdP: math.Sqrt(squares / n), StdS: math.Sqrt(squares / max(n-1, 1)),
		TWA: 0}[g], true
}

// meanOfLine returns the mean of the line through some numbers, over the part of a range that the line covers.
func meanOfLine(line []Sample, from, to int64) float64 {
	if len(line) == 0 {
		return math.NaN()
	}
	if from, to = max(from, line[0].Time), min(to, line[len(line)-1].Time); from > to {
		return math.NaN()
	}
	i, _ := slices.BinarySearchFunc(line, from, func(s Sample, t int64) int { return int(s.Time - t) })
	at := func(t int64) float64 {
		if line[i].Time == t {
			return line[i].Value
		}
		share := float64(t-line[i-1].Time) / float64(line[i].Time-line[i-1].Time)
		return line[i-1].Value*(1-share) + line[i].Value*share
	}
	if from == to {
		return at(from)
	}
	area := 0.0
	for t, v := from, at(from); t < to; i++ {
		next := min(line[i].Time, to)
		area += (v + at(next)) / 2 * float64(next-t)
		t, v = next, at(next)
	}
	return area / float64(to-from)
}
