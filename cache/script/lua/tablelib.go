package lua

var tableLibrary = []Function{
	{"concat", func(t *Thread, a Arguments) error {
		separator := a.optionalText(1, "") // Redis's Lua checks it first
		table, from := a.table(0), a.optional(2, 1)
		if a.err != nil {
			return a.err
		}
		to := a.optional(3, table.Len())
		if a.err != nil {
			return a.err
		}
		b := t.state.buffer[:0]
		for i := from; i <= to; i++ {
			v := table.At(i)
			if v.n != kindString && !v.isNumber() {
				return t.Errorf("invalid value (%s) at index %d in table for 'concat'", v.typeName(), i)
			}
			t.state.Spend(elementWork + len(separator))
			b = t.state.appendValue(b, v)
			if i < to {
				b = append(b, separator...)
			}
			if err := t.fits(len(b)); err != nil {
				return err
			}
		}
		t.state.buffer = b
		return t.returnOne(t.newBytes(b))
	}},
	{"foreach", func(t *Thread, a Arguments) error {
		table, f := a.table(0), a.function(1)
		if a.err != nil {
			return a.err
		}
		for key := Nil; ; {
			next, value, ok := table.next(key)
			if !ok || next.n == kindNil {
				t.Return() // the calls have left their results
				return nil
			}
			if v, err := first(t.Call(f, next, value)); err != nil || v.n != kindNil {
				t.Return(v)
				return err
			}
			key = next
		}
	}},
	{"foreachi", func(t *Thread, a Arguments) error {
		table, f := a.table(0), a.function(1)
		if a.err != nil {
			return a.err
		}
		for i, n := 1, table.Len(); i <= n; i++ {
			if v, err := first(t.Call(f, Number(float64(i)), table.At(i))); err != nil || v.n != kindNil {
				t.Return(v)
				return err
			}
		}
		t.Return()
		return nil
	}},
	{"getn", func(t *Thread, a Arguments) error {
		t.Return(Number(float64(a.table(0).Len())))
		return a.err
	}},
	{"maxn", func(t *Thread, a Arguments) error {
		table := a.table(0)
		if a.err != nil {
			return a.err
		}
		most := 0.0
		for key := range table.all {
			if key.isNumber() {
				most = max(most, key.num())
			}
		}
		t.Return(Number(most))
		return nil
	}},
	{"insert", func(t *Thread, a Arguments) error {
		table := a.table(0)
		if a.err != nil {
			return a.err
		}
		end := table.Len() + 1
		at := end
		switch len(a.Values) {
		case 2:
		case 3:
			at = a.integer(1)
			end = max(end, at)
		default:
			return t.Errorf("wrong number of arguments to 'insert'")
		}
		if a.err != nil {
			return a.err
		}
		if table.access == frozen {
			return t.readOnly()
		}
		if err := t.state.work(32 * max(0, end-at)); err != nil { // at may be far below 1
			return err
		}
		for i := end; i > at; i-- {
			if err := t.Set(table, number(float64(i)), table.At(i-1)); err != nil {
				return err
			}
		}
		return t.Set(table, number(float64(at)), a.Values[len(a.Values)-1])
	}},
	{"remove", func(t *Thread, a Arguments) error {
		table := a.table(0)
		if a.err != nil {
			return a.err
		}
		end := table.Len()
		at := a.optional(1, end)
		if a.err != nil {
			return a.err
		}
		if at < 1 || at > end {
			return nil
		}
		if table.access == frozen {
			return t.readOnly()
		}
		t.Return(table.At(at))
		for i := at; i < end; i++ {
			if err := t.Set(table, number(float64(i)), table.At(i+1)); err != nil {
				return err
			}
		}
		if err := t.state.work(32 * (end - at)); err != nil {
			return err
		}
		return t.Set(table, number(float64(end)), Nil)
	}},
	{"setn", func(t *Thread, a Arguments) error {
		if a.table(0); a.err != nil {
			return a.err
		}
		return t.Errorf("'setn' is obsolete")
	}},
	{"sort", func(t *Thread, a Arguments) error {
		table := a.table(0)
		if a.at(1).n != kindNil {
			a.function(1)
		}
		if a.err != nil {
			return a.err
		}
		if table.access == frozen {
			return t.readOnly()
		}
		s := sorter{t: t, table: table, compare: a.at(1)}
		s.sort(1, table.Len())
		t.Return()
		return s.err
	}},
}

// sorter sorts a list by the algorithm of Lua 5.1. Scripts see its steps: equal elements change their order, and the function that
// compares them is called in a fixed sequence.
type sorter struct {
	t       *Thread
	table   *Table
	compare Value
	err     error
}

func (s *sorter) at(i int) Value { return s.table.At(i) }

func (s *sorter) set(i int, v Value) {
	if list := s.table.list; uint(i-1) < uint(len(list)) && s.table.access == writable {
		list[i-1] = v
		return
	}
	if err := s.t.Set(s.table, number(float64(i)), v); err != nil && s.err == nil {
		s.err = err
	}
}

// less reports whether x belongs before y. After an error it reports false.
func (s *sorter) less(x, y Value) bool {
	if s.err == nil {
		s.err = s.t.state.step()
	}
	if s.err != nil {
		return false
	}
	var v Value
	switch {
	case s.compare.n != kindNil:
		v, s.err = first(s.t.Call(s.compare, x, y))
		return s.err == nil && v.truth()
	case x.isNumber() && y.isNumber():
		return x.num() < y.num()
	}
	var less bool
	less, s.err = s.t.less(x, y, false)
	return less
}

func (s *sorter) swap(i, j int) {
	x, y := s.at(i), s.at(j)
	s.set(i, y)
	s.set(j, x)
}

// sort sorts the elements from low to high.
func (s *sorter) sort(low, high int) {
	for low < high && s.err == nil {
		if s.err = s.t.state.step(); s.err != nil {
			return
		}
		if s.less(s.at(high), s.at(low)) {
			s.swap(low, high)
		}
		if high-low == 1 {
			return
		}
		middle := (low + high) / 2
		if s.less(s.at(middle), s.at(low)) {
			s.swap(middle, low)
		} else if s.less(s.at(high), s.at(middle)) {
			s.swap(middle, high)
		}
		if high-low == 2 {
			return
		}
		pivot := s.at(middle)
		s.swap(middle, high-1)
		i, j := low, high-1
		for s.err == nil {
			for i++; s.less(s.at(i), pivot); i++ {
				if i > high {
					s.err = s.t.Errorf("invalid order function for sorting")
					return
				}
			}
			for j--; s.less(pivot, s.at(j)); j-- {
				if j < low {
					s.err = s.t.Errorf("invalid order function for sorting")
					return
				}
			}
			if j < i {
				break
			}
			s.swap(i, j)
		}
		s.swap(high-1, i)
		// The recursion sorts the smaller part, so it is never deep.
		if i-low < high-i {
			s.sort(low, i-1)
			low = i + 1
		} else {
			s.sort(i+1, high)
			high = i - 1
		}
	}
}
