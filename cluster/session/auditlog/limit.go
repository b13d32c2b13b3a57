package auditlog

import "slices"

// maxLines is the number of records of one Kind that are logged between calls to Limiter.Reset. The rest are only
// counted.
const maxLines = 100

// Count is the number of records of one Kind.
type Count struct {
	Kind
	Records int
}

// Limiter keeps a flood of commands from filling the log. Its size is bounded by the number of users and commands. The
// zero value is ready to use.
type Limiter struct{ seen []Count }

// Admit counts a record, and reports whether it should be logged.
func (l *Limiter) Admit(k Kind) bool {
	i := slices.IndexFunc(l.seen, func(c Count) bool { return c.Kind == k })
	if i < 0 {
		i, l.seen = len(l.seen), append(l.seen, Count{Kind: k})
	}
	l.seen[i].Records++
	return l.seen[i].Records <= maxLines
}

// Reset starts the next one-second window, and returns the counts of the records that were not logged.
func (l *Limiter) Reset() (omitted []Count) {
	for _, c := range l.seen {
		if c.Records > maxLines {
			omitted = append(omitted, Count{c.Kind, c.Records - maxLines})
		}
	}
	l.seen = nil
	return omitted
}
