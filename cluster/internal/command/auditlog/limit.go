package auditlog

import "slices"

// maxLines is the number of records of one Kind between two calls of Limiter.Reset. Further ones are only counted.
const maxLines = 100

// Count is a number of records.
type Count struct {
	Kind
	Records int
}

// Limiter keeps a flood of commands from filling the log. The users and commands of the server bound its size. The zero
// value is ready for use.
type Limiter struct{ seen []Count }

// Admit counts a record, and reports whether it gets a line.
func (l *Limiter) Admit(k Kind) bool {
	i := slices.IndexFunc(l.seen, func(c Count) bool { return c.Kind == k })
	if i < 0 {
		i, l.seen = len(l.seen), append(l.seen, Count{Kind: k})
	}
	l.seen[i].Records++
	return l.seen[i].Records <= maxLines
}

// Reset begins the next second, and returns the records that have got no line.
func (l *Limiter) Reset() (omitted []Count) {
	for _, c := range l.seen {
		if c.Records > maxLines {
			omitted = append(omitted, Count{c.Kind, c.Records - maxLines})
		}
	}
	l.seen = nil
	return omitted
}
