package aggregate

import (
	"bytes"
	"cmp"
	"math"
)

// Reducer computes one value from the rows of a group.
type Reducer struct {
	Function Reduction
	Of       int      // input column
	Column   int      // output column
	Share    float64  // for Quantile: the quantile, from 0 to 1
	By       *SortKey // for First: the sort key, or nil to use the row order
}

// Reduction is the function that a Reducer computes. The numeric functions skip non-numeric values.
type Reduction uint8

// The functions of reducers.
const (
	Count Reduction = iota // number of rows
	Sum
	Mean
	Min
	Max
	Deviation // sample standard deviation
	Quantile
	CountDistinct
	Distinct // the distinct values, as a sorted List
	First
)

// accumulator is the state of a reducer in one group.
type accumulator interface {
	add(m *meter, reducer *Reducer, r *Row)
	// result does a small amount of work toward the result. v is valid once done is true.
	result(m *meter, reducer *Reducer) (v Value, done bool)
}

func (f Reduction) newAccumulator() accumulator {
	switch f {
	case Quantile:
		return new(quantile)
	case CountDistinct, Distinct:
		return &distinct{seen: map[string]struct{}{}}
	case First:
		return new(first)
	}
	return &moments{minimum: math.Inf(1), maximum: math.Inf(-1)}
}

// total is a compensated sum (Neumaier, 1974). It tracks rounding errors so that the order of the rows rarely affects
// the result.
type total struct{ rounded, lost float64 }

func (t *total) add(x float64) {
	large, small := t.rounded, x
	if math.Abs(large) < math.Abs(small) {
		large, small = small, large
	}
	t.rounded += x
	if !math.IsInf(t.rounded, 0) {
		t.lost += large - t.rounded + small
	}
}

func (t *total) value() float64 { return t.rounded + t.lost }

// moments is the accumulator for the reducers that need only constant memory.
type moments struct {
	count, minimum, maximum float64
	sum, squares            total
	origin                  float64 // for Deviation: the first number, subtracted from all to preserve precision
}

func (a *moments) add(_ *meter, reducer *Reducer, r *Row) {
	if reducer.Function == Count {
		a.count++
		return
	}
	x, ok := r.Values[reducer.Of].number()
	if !ok {
		return
	}
	if reducer.Function == Deviation {
		if a.count == 0 {
			a.origin = x
		}
		x -= a.origin
		a.squares.add(x * x)
	}
	a.count++
	a.minimum, a.maximum = min(a.minimum, x), max(a.maximum, x)
	a.sum.add(x)
}

func (a *moments) result(_ *meter, reducer *Reducer) (Value, bool) {
	x := a.sum.value()
	switch reducer.Function {
	case Count:
		x = a.count
	case Mean:
		x /= a.count
	case Min:
		x = a.minimum
	case Max:
		x = a.maximum
	case Deviation:
		x = math.Sqrt(max(0, a.squares.value()-x*x/max(a.count, 1)) / max(a.count-1, 1))
	}
	return NumberOf(x), true
}

func ascending(a, b *Value) int { return compare(*a, *b) }

// quantile finds the smallest input x such that at least the fraction Reducer.Share of all inputs are at most x.
type quantile struct {
	numbers heap[*Value]
	popped  int
}

func (a *quantile) add(m *meter, reducer *Reducer, r *Row) {
	x, ok := r.Values[reducer.Of].number()
	if ok {
		a.numbers.push(new(NumberOf(x)), ascending)
		m.spend(heapWork)
		m.hold(accumulatorBytes, 0)
	}
}

func (a *quantile) result(m *meter, reducer *Reducer) (Value, bool) {
	if len(a.numbers) == 0 {
		return NumberOf(math.NaN()), true
	}
	m.spend(heapWork)
	v := a.numbers.pop(ascending)
	a.popped++
	return *v, float64(a.popped)/float64(a.popped+len(a.numbers)) >= reducer.Share
}

// distinct counts or lists the distinct values.
type distinct struct {
	seen   map[string]struct{}
	values heap[*Value] // values not yet moved to list
	list   []byte
}

func (a *distinct) add(m *meter, reducer *Reducer, r *Row) {
	v := r.Values[reducer.Of]
	if reducer.Function != Distinct || v.Kind != List {
		a.addValue(m, reducer, v)
		return
	}
	for rest := v.Text; len(rest) > 0 && m.err == nil; {
		var element []byte
		element, rest = cutText(rest)
		m.spend(valueWork)
		a.addValue(m, reducer, TextOf(bytes.Clone(element)))
	}
}

func (a *distinct) addValue(m *meter, reducer *Reducer, v Value) {
	identity := v.appendIdentity(make([]byte, 0, 64))
	_, seen := a.seen[string(identity)]
	switch {
	case seen || !v.exists():
		return
	case reducer.Function == Distinct:
		a.values.push(new(v.canonical()), ascending)
	}
	a.seen[string(identity)] = struct{}{}
	m.spend(heapWork)
	m.hold(2*accumulatorBytes+len(identity), 0)
}

func (a *distinct) result(m *meter, reducer *Reducer) (Value, bool) {
	if reducer.Function == CountDistinct {
		return NumberOf(float64(len(a.seen))), true
	}
	if len(a.values) > 0 {
		text := a.values.pop(ascending).asText()
		m.spend(heapWork + len(text))
		a.list = appendText(a.list, text)
	}
	return Value{List, float64(len(a.seen)), a.list}, len(a.values) == 0
}

// first keeps the value of the first row.
type first struct {
	value, by Value
	order     []byte
	found     bool
}

func (a *first) add(m *meter, reducer *Reducer, r *Row) {
	next, order := first{value: r.Values[reducer.Of], order: r.Order, found: true}, 0
	if reducer.By != nil {
		next.by = r.Values[reducer.By.Column]
		order = reducer.By.compare(next.by, a.by)
	}
	if !a.found || cmp.Or(order, bytes.Compare(next.order, a.order)) < 0 {
		m.hold(len(next.value.Text)+len(next.by.Text)-len(a.value.Text)-len(a.by.Text), 0)
		*a = next
	}
}

func (a *first) result(*meter, *Reducer) (Value, bool) { return a.value, true }
