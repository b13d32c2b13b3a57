package aggregate

import (
	"math"
	"time"
)

// The date functions work on Unix seconds in UTC. They return Null if given a time that is not a number.

// maxSeconds is the largest Unix time that a float64 can represent to the second.
const maxSeconds = 1 << 53

// isoLayout is the default layout for timefmt and parsetime.
const isoLayout = "%FT%TZ"

// time evaluates operand i as a time, and reports whether it is a valid one.
func (c call) time(i int) (time.Time, bool) {
	x, ok := c.value(i).number()
	if !ok || math.IsNaN(x) || math.Abs(x) > maxSeconds {
		return time.Time{}, false
	}
	return time.Unix(int64(math.Floor(x)), 0).UTC(), true
}

func ofTime[N ~int | int64](f func(time.Time) N) *function {
	return &function{1, 1, func(c call) Value {
		t, ok := c.time(0)
		return onlyIf(ok, NumberOf(float64(f(t))))
	}}
}

// startOf returns a function that rounds a time down to a multiple of seconds.
func startOf(seconds float64) *function {
	return &function{1, 1, func(c call) Value {
		x, ok := c.value(0).number()
		return onlyIf(ok, NumberOf(math.Floor(x/seconds)*seconds))
	}}
}

func startOfMonth(t time.Time) int64 {
	return time.Date(t.Year(), t.Month(), 1, 0, 0, 0, 0, time.UTC).Unix()
}

// layout evaluates the optional second operand as a time layout, which defaults to isoLayout. It returns false if the
// operand is Null or Missing, or if the pipeline has failed, for example by exceeding the row's work limit.
func (c call) layout() (string, bool) {
	layout, ok := c.textOr(1, isoLayout)
	c.spend(4 * valueWork * len(layout))
	return layout, ok && c.err == nil
}

func formatTime(c call) Value {
	t, hasTime := c.time(0)
	layout, hasLayout := c.layout()
	if !hasTime || !hasLayout {
		return Value{Kind: Null}
	}
	text, err := strftime(t, layout)
	c.fail(err)
	return onlyIf(len(text) > 0, TextOf(text))
}

func parseTime(c call) Value {
	text, hasText := c.text(0)
	layout, hasLayout := c.layout()
	if !hasText || !hasLayout {
		return Value{Kind: Null}
	}
	t, fits, err := strptime(string(text), layout)
	c.fail(err)
	return onlyIf(fits, NumberOf(float64(t.Unix())))
}
