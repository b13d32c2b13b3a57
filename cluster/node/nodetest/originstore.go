package nodetest

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"duva/cluster/origin"
	"duva/resp"
)

// Store implements origin.Origin. The transaction takes effect at a random instant. If it fails, the node learns nothing about
// that, and the transaction may even take effect after the error.
func (o *Origin) Store(outbox string, from, to uint64, writes []origin.Write, done func(refused int, err error)) {
	if o.Unwritable != "" {
		err := origin.Unwritable{Reason: o.Unwritable}
		o.w.host.After(o.w.upTo(o.Slow), func() { done(-1, err) })
		return
	}
	if slices.ContainsFunc(writes, func(w origin.Write) bool { return o.Broken[string(w.Name)] }) {
		o.w.host.After(o.w.upTo(o.Slow), func() { done(-1, errors.New("internal error")) })
		return
	}
	fails := o.Fails > 0 && o.w.oneIn(o.Fails)
	if fails && o.w.oneIn(3) {
		o.w.host.After(o.w.upTo(o.Slow), func() { done(-1, fmt.Errorf("connection refused (%w)", origin.ErrNotSent)) })
		return
	}
	lost := fails && o.w.oneIn(2)
	arrives, back := o.w.upTo(o.Slow/2), o.w.upTo(o.Slow/2)
	if fails {
		o.w.host.After(o.w.upTo(o.Slow), func() { done(-1, errors.New("no answer")) })
		arrives *= 4
	}
	if lost {
		return
	}
	o.w.host.After(arrives, func() {
		refused, err := o.commit(outbox, from, to, writes)
		if !fails {
			o.w.host.After(back, func() { done(refused, err) })
		}
	})
}

// dumped stands before a value in the format of DUMP.
const dumped = "dump: "

// commit stores all writes or none.
func (o *Origin) commit(outbox string, from, to uint64, writes []origin.Write) (refused int, err error) {
	switch at := o.positions[outbox]; {
	case at == to:
		return -1, nil
	case at != from:
		return -1, origin.Elsewhere{Last: at}
	}
	if o.Rival != nil {
		o.Rival()
	}
	next, history := maps.Clone(o.Values), o.History
	for i, w := range writes {
		old, exists := next[string(w.Name)]
		if x := w.Expects; x != nil && (x.Exists != exists || x.Whole && string(x.Value) != old) {
			return i, origin.ErrConflict
		}
		if w.Delete {
			delete(next, string(w.Name))
			history = append(history, string(w.Name)+" ")
			continue
		}
		if o.Refuses != nil && o.Refuses(string(w.Value)) {
			if o.w.oneIn(2) {
				i = -1 // a constraint that is checked at the end
			}
			return i, origin.Refused{Reason: "the value breaks a constraint"}
		}
		if next[string(w.Name)] = string(w.Value); w.Dump != nil {
			next[string(w.Name)] = dumped + string(w.Dump)
		}
		history = append(history, string(w.Name)+" "+string(w.Value))
	}
	o.Values, o.History = next, history
	for _, w := range writes {
		if w.Partial {
			o.Partial = append(o.Partial, fmt.Sprintf("%s %s", w.Name, bytes.Join(w.Changed, []byte(" "))))
		}
		o.notice(string(w.Name)) // a database reports all changes, and Redis only those of others
	}
	o.positions[outbox] = to
	o.Stores++
	return -1, nil
}

// Journals are keys to which clients append words of their own, each word once. The origin refuses all values with the letter !.
// A value shows which commands have taken effect, how often, and in which order.
type Journals struct {
	w       *World
	certain map[string][]string // by key: words with a reply, in the order of the replies
	after   map[string]int      // by word: the number of its key's certain words when the command was sent

	Refused, Unknown, Down int // replies
}

// NewJournals returns the journals of the world's origin.
func NewJournals(w *World) *Journals {
	w.Origin.Refuses = func(value string) bool { return strings.Contains(value, "!") }
	return &Journals{w: w, certain: map[string][]string{}, after: map[string]int{}}
}

// Writer starts a client that appends words to keys, and reads the keys.
func (j *Journals) Writer(name string, commands int, keys []string) *Peer {
	style := Style{Window: 1 << 20, Depth: 1 + j.w.Rand.IntN(8), Commands: commands, End: EndClose}
	return j.w.NewPeerWith(style, name, commands, &journalWriter{Journals: j, name: name, keys: keys})
}

type journalWriter struct {
	*Journals
	name  string
	keys  []string
	words int
}

func (s *journalWriter) Connected(int64) {}

func (s *journalWriter) Next() Command {
	key := pick(s.w, s.keys...)
	if s.w.oneIn(3) {
		var least int
		return Command{Args: []string{"GET", key}, Sent: func() { least = len(s.certain[key]) }, Judge: func(r Reply) error {
			if r.Kind == resp.KindError {
				return s.failed(r)
			}
			return s.check(key, string(r.Text), least)
		}}
	}
	s.words++
	word := fmt.Sprintf("%s.%d ", s.name, s.words)
	if s.w.oneIn(10) {
		word = "! "
	}
	return Command{Args: []string{"APPEND", key, word}, Sent: func() { s.after[word] = len(s.certain[key]) }, Judge: func(r Reply) error {
		switch text := string(r.Raw); {
		case r.Kind == resp.KindInt && word != "! ":
			s.certain[key] = append(s.certain[key], word)
		case strings.HasPrefix(text, "-ORIGIN refused: ") && word == "! ":
			s.Refused++
		case strings.HasPrefix(text, "-UNKNOWN "):
			s.Unknown++
		default:
			return s.failed(r)
		}
		return nil
	}}
}

// failed accepts the errors of a command that has changed nothing.
func (j *Journals) failed(r Reply) error {
	if text := string(r.Raw); strings.Contains(text, " is down") || strings.HasPrefix(text, "-OOM ") || strings.Contains(text, "at the moment") {
		j.Down++
		return nil
	}
	return fmt.Errorf("unexpected reply %v", r.Value)
}

// check compares a value with the words of a key, of which the first ones must be there. A word stands after all those that had
// a reply before its command was sent.
func (j *Journals) check(key, value string, least int) error {
	places := map[string]int{}
	for i, word := range strings.SplitAfter(value, " ") {
		if _, twice := places[word]; twice || word == "! " {
			return fmt.Errorf("%s has the word %q twice, or it was refused: %q", key, word, value)
		}
		places[word] = i
	}
	for i, word := range j.certain[key] {
		place, ok := places[word]
		if !ok && i < least {
			return fmt.Errorf("%s lacks the word %q: %q", key, word, value)
		}
		for _, earlier := range j.certain[key][:j.after[word]] {
			if ok && places[earlier] > place {
				return fmt.Errorf("%s has the word %q before %q: %q", key, word, earlier, value)
			}
		}
	}
	return nil
}

// Check compares the values in the cache with those in the origin when no write is under way.
func (j *Journals) Check(get func(key string) string) {
	for _, key := range slices.Sorted(maps.Keys(j.certain)) {
		value := j.w.Origin.Values[key]
		if err := j.check(key, value, len(j.certain[key])); err != nil {
			j.w.Failf("the origin: %v", err)
		}
		if got := get(key); got != value {
			j.w.Failf("%s is %q in the cache, and %q in the origin", key, got, value)
		}
	}
}
