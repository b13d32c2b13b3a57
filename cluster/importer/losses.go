package importer

import (
	"fmt"
	"io"
	"strings"

	"duva/cache"
	"duva/persist/rdb"
)

// mostLosses is the number of keys that Losses remembers. Further ones are reported and counted at each write.
const mostLosses = 1 << 20

// Losses decides on the values that this server cannot hold, and reports each key once. With nil, it refuses them. It
// is not safe for concurrent use.
type Losses struct {
	Skip   bool            // the setting skip-unknown-types
	Report func(*rdb.Loss) // nil: an earlier pass has reported them

	keys    map[Key]bool
	skipped int64
}

// Add notes a loss, or returns the error that ends the load.
func (l *Losses) Add(loss *rdb.Loss) error {
	if err := loss.Refusal(l.skips()); err != nil || l == nil || l.Report == nil {
		return err
	}
	key := Key{loss.DB, loss.Key}
	if l.keys[key] {
		return nil
	}
	l.Report(loss)
	if loss.Partial {
		return nil
	}
	l.skipped++
	if l.keys == nil {
		l.keys = map[Key]bool{}
	}
	if len(l.keys) < mostLosses {
		l.keys[key] = true
	}
	return nil
}

// Skipped returns the number of keys that were left out. The source may have deleted some of them since.
func (l *Losses) Skipped() int64 { return l.skipped }

func (l *Losses) skips() bool { return l != nil && l.Skip }

// mayMove reports whether a command may give the value of a skipped key to another key.
func (l *Losses) mayMove(db int, args [][]byte) bool {
	return l.skips() && len(args) > 2 && isAny(args[0], "rename", "renamenx", "copy", "move") &&
		(l.keys[Key{db, string(args[1])}] || len(l.keys) == mostLosses)
}

// NewReader returns a reader of a dump with all values that this server can hold. The others are an rdb.KindLoss.
func NewReader(in io.Reader, size int64) *rdb.Reader { return rdb.NewReader(in, readerOptions(size)) }

func readerOptions(size int64) rdb.Options {
	return rdb.Options{Size: size, Containers: true, Modules: cache.LoadsModule, Losses: true,
		Decode: new(cache.StoredDecoder).Decode}
}

// lackedWrites has the types of Redis that this server lacks, by the names of their writes up to a dot.
var lackedWrites = map[string]string{
	"arset": "an array", "armset": "an array", "arinsert": "an array", "arring": "an array", "arseek": "an array",
	"ardel": "an array", "ardelrange": "an array",
	"vadd": "a vector set", "vrem": "a vector set", "vsetattr": "a vector set",
	"ts": "a time series", "cf": "a cuckoo filter", "cms": "a count-min sketch", "topk": "a top-k list",
	"tdigest": "a t-digest",
}

// lossOf returns the loss if a command writes such a type, or nil. name is in lower case.
func lossOf(db int, name string, args [][]byte) *rdb.Loss {
	family, _, _ := strings.Cut(name, ".")
	what := lackedWrites[family]
	if what == "" || len(args) < 2 {
		return nil
	}
	return &rdb.Loss{DB: db, Key: string(args[1]), What: what}
}

// UnknownValue returns the loss of a key whose type has no name here.
func UnknownValue(key Key) *rdb.Loss {
	return &rdb.Loss{DB: key.DB, Key: key.Name, What: "a value of a type that Duva lacks"}
}

// lose leaves out a key of the append-only files, and deletes the value that it had before.
func (r *Replay) lose(loss *rdb.Loss, args [][]byte) error {
	if r.Losses.Add(loss) != nil {
		return fmt.Errorf("%w; the setting skip-unknown-types yes leaves out such keys",
			errNoEquivalent(args, "the key is "+loss.What))
	}
	return r.run(loss.DB, command("DEL", []byte(loss.Key)))
}

// lossBy returns the loss if a command writes a type that this server lacks, or moves a skipped value, or nil.
func (r *Replay) lossBy(db int, name string, args [][]byte) *rdb.Loss {
	if !r.Losses.mayMove(db, args) {
		return lossOf(db, name, args)
	}
	cmd := r.table.Find(args)
	if !cmd.AllowsArity(len(args)) {
		return nil
	}
	if ask := command("EXISTS", args[1]); r.do(db, r.table.Find(ask), ask, beforeDeadlines).Int > 0 {
		return nil // the key has got another value
	}
	plan := Plan{target: Target{Layout: r.space.Layout()}}
	to := plan.places(db, cmd, args)[1]
	if to.db < 0 { // the command fails
		return nil
	}
	return UnknownValue(Key{to.db, string(to.name)})
}
