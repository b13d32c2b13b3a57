package clustertest

import (
	"strconv"
	"strings"
	"time"

	"duva/cluster/node/nodetest"
	"duva/cluster/origin"
)

// An application outside the cluster modifies two rows of a writable origin. It sends no invalidations, so the cached
// copies are stale most of the time.
const (
	theirRow  = "theirs" // clients only read it and expire it, so the cluster must never write it
	sharedRow = "shared" // with write-through, a client also appends words to it
)

// secondWriter is the workload of the client that uses these rows. It also simulates the outside application, which
// writes between and during the client's commands.
type secondWriter struct {
	*behind
	prefix  string // key prefix
	appends bool
	words   int
	stored  []string // words that the shared row must contain
	failed  []string // words that it must not contain
}

func (o *behind) addSecondWriter(prefix string, appends bool) {
	o.second = &secondWriter{behind: o, prefix: prefix, appends: appends}
	o.w.newClient("second writer of "+prefix, o.second)
}

func (s *secondWriter) word() string {
	s.words++
	return "<" + strconv.Itoa(s.words) + ">"
}

func (s *secondWriter) next() []string {
	s.values[s.prefix+theirRow] = s.word()
	switch {
	case s.w.OneIn(5):
		return []string{"PEXPIRE", s.prefix + theirRow, strconv.Itoa(s.w.Rand.IntN(3))}
	case !s.appends || s.w.OneIn(4):
		return []string{"GET", s.prefix + theirRow}
	case s.w.OneIn(2):
		s.w.After(s.w.upTo(2*s.slow), func() {
			word := s.word()
			s.values[s.prefix+sharedRow] += word
			s.stored = append(s.stored, word)
		})
	}
	return []string{"APPEND", s.prefix + sharedRow, s.word()}
}

func (s *secondWriter) replied(args []string, r nodetest.Reply) {
	failed := strings.HasPrefix(string(r.Raw), "-ORIGIN ")
	switch {
	case !failed && r.Raw[0] == '-':
		s.w.Failf("%q returns %.100q", args, r.Raw)
	case args[0] != "APPEND":
	case failed:
		s.failed = append(s.failed, args[2])
	default:
		s.stored = append(s.stored, args[2])
	}
}

func (s *secondWriter) unclear([]string, time.Duration, bool) {}
func (s *secondWriter) refused()                              {}

// judge checks that only client writes reach the database, and performs the compare-and-set check that a real table
// would.
func (o *behind) judge(writes []origin.Write) error {
	written := map[string]string{}
	for _, w := range writes {
		key := string(w.Name)
		if w.Delete || strings.HasSuffix(key, theirRow) {
			o.w.Failf("origin:O5: the cluster changes %s in its origin, although no client has asked for that", key)
		}
		old, exists := written[key]
		if !exists {
			old, exists = o.values[key]
		}
		if w.Expects != nil && (w.Expects.Exists != exists || string(w.Expects.Value) != old) {
			o.w.sometimes("conflict in an origin")
			return origin.ErrConflict
		}
		written[key] = string(w.Value)
	}
	return nil
}

// checkWords checks that the shared row contains each writer's acknowledged words exactly once, and none of the failed
// ones.
func (s *secondWriter) checkWords() {
	row := s.values[s.prefix+sharedRow]
	for want, words := range [][]string{s.failed, s.stored} {
		for _, word := range words {
			if n := strings.Count(row, word); n != want {
				s.w.Failf("origin:O5: the shared row has the update %s %d times, want %d: %s", word, n, want, row)
			}
		}
	}
}
