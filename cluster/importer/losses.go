package importer

import (
	"fmt"
	"io"

	"duva/cache"
	"duva/persist/rdb"
)

// maxLosses is the maximum number of keys that Losses remembers. Further keys are reported and counted again on every
// write.
const maxLosses = 1 << 20

// Losses decides whether to skip or reject the values that this server cannot store, and reports the skipped keys. A
// nil *Losses never skips a key. It is not safe for concurrent use.
type Losses struct {
	Skip   bool            // the skip-unknown-types setting
	Report func(*rdb.Loss) // called for each loss; nil if an earlier pass has already reported them

	keys    map[Key]bool
	skipped int64
}

// Add records a loss, or returns an error if the loss must abort the load.
func (l *Losses) Add(loss *rdb.Loss) error {
	if err := loss.Refusal(l.skips()); err != nil || l == nil || l.Report == nil {
		return err
	}
	key := Key{loss.DB, loss.Key}
	if l.keys[key] && !loss.Keyless {
		return nil
	}
	l.Report(loss)
	if loss.Partial || loss.Keyless {
		return nil
	}
	l.skipped++
	if l.keys == nil {
		l.keys = map[Key]bool{}
	}
	if len(l.keys) < maxLosses {
		l.keys[key] = true
	}
	return nil
}

// Skipped returns the number of keys that were left out. The source may have deleted some of them since.
func (l *Losses) Skipped() int64 { return l.skipped }

func (l *Losses) skips() bool { return l != nil && l.Skip }

// mayMove reports whether a command may move or copy a skipped key's value to another key.
func (l *Losses) mayMove(db int, args [][]byte) bool {
	return l.skips() && len(args) > 2 && isAny(args[0], "rename", "renamenx", "copy", "move") &&
		(l.keys[Key{db, string(args[1])}] || len(l.keys) == maxLosses)
}

// NewReader returns an RDB reader that decodes every value that this server can store. Any other value is returned as
// an rdb.KindLoss event if the reader can skip it, and is an error otherwise.
func NewReader(in io.Reader, size int64) *rdb.Reader { return rdb.NewReader(in, readerOptions(size)) }

func readerOptions(size int64) rdb.Options {
	return rdb.Options{Size: size, Containers: true, Modules: cache.LoadsModule, Maps: cache.MapLoader, Losses: true,
		Decoder: new(cache.StoredDecoder)}
}

// UnknownValue returns the loss for a key whose type this server cannot identify.
func UnknownValue(key Key) *rdb.Loss {
	return &rdb.Loss{DB: key.DB, Key: key.Name, What: "a value of a type that Duva lacks"}
}

// lose skips a key in the append-only files, and deletes any value that it had before.
func (r *Replay) lose(loss *rdb.Loss, args [][]byte) error {
	if r.Losses.Add(loss) != nil {
		return fmt.Errorf("%w; the setting skip-unknown-types yes leaves out such keys",
			errNoEquivalent(args, "the key is "+loss.What))
	}
	return r.run(loss.DB, command("DEL", []byte(loss.Key)))
}

// lossBy returns the loss if a command moves a skipped value, or nil.
func (r *Replay) lossBy(db int, args [][]byte) *rdb.Loss {
	if !r.Losses.mayMove(db, args) {
		return nil
	}
	cmd := r.table.Find(args)
	if !cmd.AllowsArity(len(args)) {
		return nil
	}
	if ask := command("EXISTS", args[1]); r.do(db, r.table.Find(ask), ask, beforeDeadlines).Int > 0 {
		return nil // the key has been given another value since
	}
	plan := Plan{target: Target{Layout: r.space.Layout()}}
	to := plan.places(db, cmd, args)[1]
	if to.db < 0 { // the command will fail
		return nil
	}
	return UnknownValue(Key{to.db, string(to.name)})
}
