package nodetest

import (
	"fmt"
	"maps"
	"strconv"
)

// Fields is a client Script that sets short TTLs on the fields of its own hash, and WATCHes the hash. It predicts each
// reply from the time at which the command ran, so it detects a field that stays visible even a millisecond too long.
type Fields struct {
	w         *World
	key       string
	deadlines map[string]int64 // expiration times of the fields that the client has set
	rest      []Command        // the remaining commands of the current transaction
	until     int64            // the earliest field expiration time as of the last WATCH, or 0 if none

	Aborted int // number of transactions that were aborted because a field had expired
}

// NewFields returns a Fields that uses key, which must not exist yet.
func NewFields(w *World, key string) *Fields {
	return &Fields{w: w, key: key, deadlines: map[string]int64{}}
}

// Connected implements Script.
func (f *Fields) Connected(int64) { f.rest = nil }

// Next implements Script.
func (f *Fields) Next() Command {
	if len(f.rest) > 0 {
		next := f.rest[0]
		f.rest = f.rest[1:]
		return next
	}
	field, lifetime := strconv.Itoa(f.w.Rand.IntN(8)), 1+f.w.Rand.Int64N(100)
	millis := strconv.FormatInt(lifetime, 10)
	switch f.w.Rand.IntN(6) {
	case 0, 1:
		return f.command(func(now int64) string {
			f.deadlines[field] = now + lifetime
			return ":1\r\n"
		}, "HSETEX", f.key, "PX", millis, "FIELDS", "1", field, "v")
	case 2:
		return f.command(func(now int64) string {
			if f.deadlines[field] == 0 {
				return "*1\r\n:-2\r\n"
			}
			f.deadlines[field] = now + lifetime
			return "*1\r\n:1\r\n"
		}, "HPEXPIRE", f.key, millis, "FIELDS", "1", field)
	case 3:
		return f.command(func(now int64) string {
			if f.deadlines[field] == 0 {
				return "*1\r\n:-2\r\n"
			}
			return fmt.Sprintf("*1\r\n:%d\r\n", f.deadlines[field]-now)
		}, "HPTTL", f.key, "FIELDS", "1", field)
	case 4:
		return f.command(func(int64) string { return fmt.Sprintf(":%d\r\n", len(f.deadlines)) }, "HLEN", f.key)
	}
	f.rest = []Command{{Args: []string{"MULTI"}, Judge: is("+OK\r\n")}, {Args: []string{"EXEC"}, Judge: f.judgeExec}}
	return f.command(func(int64) string {
		f.until = 0
		for _, deadline := range f.deadlines {
			if f.until == 0 || deadline < f.until {
				f.until = deadline
			}
		}
		return "+OK\r\n"
	}, "WATCH", f.key)
}

// command returns a Command that expects the reply computed by want. Expired fields are dropped before want is called.
func (f *Fields) command(want func(now int64) string, args ...string) Command {
	return Command{Args: args, Judge: func(r Reply) error {
		maps.DeleteFunc(f.deadlines, func(_ string, deadline int64) bool { return deadline <= r.Millis() })
		return is(want(r.Millis()))(r)
	}}
}

// judgeExec checks that the transaction fails if a field has expired since its WATCH. It is also allowed to fail
// otherwise, because the expiration cycle may have deleted a field that expired earlier.
func (f *Fields) judgeExec(r Reply) error {
	if f.until == 0 || r.Millis() < f.until {
		return nil
	}
	f.Aborted++
	if !r.Null {
		return fmt.Errorf("a field has expired at %d", f.until)
	}
	return nil
}
