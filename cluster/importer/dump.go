package importer

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"strconv"

	"duva/cache"
	"duva/cluster/node/indexset"
	"duva/cluster/origin"
	"duva/persist/rdb"
	"duva/resp"
)

// A container is created by several commands, so that none of them takes long.
const (
	chunkElements = 256
	chunkBytes    = 64 << 10

	mostValue = 512 << 20 // bytes of a compressed string, as in Redis

	lastFieldDeadline = 1<<46 - 1 // that commands accept, as in Redis; Valkey has later ones
)

// Check reads a dump to its end before any key changes. It returns an error if the dump is damaged or has keys that the target
// cannot have. It calls visit for each key. With a live source, left has the modules that stored data of their own.
func Check(in io.Reader, size int64, to Target, visit func(db int, key []byte) error) (keys int64, left []string, err error) {
	return CheckLosses(in, size, to, visit, func(l *rdb.Loss) error { return l.Refusal(to.SkipUnknown) })
}

// CheckLosses is Check with a function that decides on each value that the target cannot hold.
func CheckLosses(in io.Reader, size int64, to Target, visit func(db int, key []byte) error,
	lose func(*rdb.Loss) error) (keys int64, left []string, err error) {
	r := NewReader(in, size)
	defer r.Close()
	for {
		e, err := r.Next()
		if err != nil {
			return keys, left, err
		}
		if e.Kind == rdb.KindItem {
			if e.Loss = to.lossOfItem(&e); e.Loss != nil {
				e.Kind = rdb.KindLoss
			}
		}
		switch e.Kind {
		case rdb.KindItem:
			keys++
			if err := to.allows(e.DB); err != nil {
				return keys, left, err
			}
			if err := checkModule(&e); err != nil && !(to.Live && err == ErrBinaryJSON) {
				return keys, left, fmt.Errorf("offset %d: key %.64q: %w", e.Offset, e.Key, err)
			}
			if err := visit(e.DB, e.Key); err != nil {
				return keys, left, err
			}
			if err := to.checkMap(r, &e, lose); err != nil {
				return keys, left, err
			}
		case rdb.KindLoss:
			if err := lose(e.Loss); err != nil {
				return keys, left, err
			}
		case rdb.KindModule:
			if !to.Live {
				if _, err := redisIndexes(&e, lose); err != nil {
					return keys, left, err
				}
			} else if len(left) < maxNames {
				left = append(left, "module "+string(e.Key))
			}
		case rdb.KindEnd:
			return keys, left, nil
		}
	}
}

// checkModule returns an error if an item is the value of a module that RESTORE would refuse.
func checkModule(e *rdb.Event) error {
	switch {
	case e.Module == nil:
		return nil
	case isBinaryJSON(e.Module):
		return ErrBinaryJSON
	}
	return new(cache.Items).AddModule(e.DB, e.Key, e.Module, 0)
}

// Dump reads a dump that Check has accepted, and returns commands that create its keys, its libraries of functions and its indexes.
type Dump struct {
	Losses    *Losses
	VectorSet func(key Key, bytes int) // called for each vector set, unless it is nil

	in       *rdb.Reader
	replace  bool
	spares   bool // see SpareExisting
	origins  *origin.Lines
	staging  *Staging   // may be nil
	copied   *rdb.Event // the key and the deadline of a DUMP payload, which has none; nil: in is a file
	item     rdb.Event  // the container under way
	elements bool       // it has further elements
	expires  bool       // its deadline has yet to be set
	held     bool       // next has been read, and belongs to the next command
	next     rdb.Element
	live     bool       // the indexes of Redis come from the source, and not from the dump
	level    int        // of the target
	queued   [][][]byte // the commands for indexes that come next

	text []byte   // the arguments of the present command, one after the other
	ends []int    // their ends in text
	args [][]byte // likewise
}

// NewDump returns a Dump. With replace, containers, libraries and indexes replace those that exist already.
func NewDump(in io.Reader, size int64, replace bool) *Dump {
	return &Dump{in: NewReader(in, size), replace: replace}
}

var payloadOptions = rdb.Options{Modules: cache.LoadsModule, Maps: cache.MapLoader}

// NewCopy returns a Dump of one key, whose value is a DUMP payload. deadline is its Unix time in milliseconds, or 0. The value
// replaces that of a key that exists already. If the value is damaged or not supported, the error comes before any command.
func NewCopy(db int, key, payload []byte, deadline int64) (*Dump, error) {
	trial, err := rdb.NewPayloadReader(payload, mostValue, payloadOptions)
	for err == nil {
		var e rdb.Event
		if e, err = trial.Next(); err == nil {
			err = checkModule(&e)
		}
	}
	if err != io.EOF {
		return nil, err
	}
	in, err := rdb.NewPayloadReader(payload, mostValue, payloadOptions)
	return &Dump{in: in, replace: true, copied: &rdb.Event{DB: db, Key: key, Deadline: deadline}}, err
}

// For makes the Dump skip the keys that the origins of a target own or that it leaves out, and returns it.
func (d *Dump) For(to Target) *Dump {
	d.origins, d.Losses, d.live, d.level = to.Origins, &Losses{Skip: to.SkipUnknown}, to.Live, to.Level
	return d
}

// SpareExisting makes a Dump without replace create each key with one RESTORE, which fails if the key exists. Several
// commands would add elements to a key that a client has created.
func (d *Dump) SpareExisting() { d.spares = true }

// Next returns the next command with its database. The first argument after the name is the only key, except for FUNCTION LOAD and FT.*.
// After the last command the error is io.EOF. The arguments are valid until the next call. With ErrBinaryJSON they are the
// command that reads the key at the source, and the Dump can continue.
func (d *Dump) Next() (db int, args [][]byte, err error) {
	for {
		switch {
		case len(d.queued) > 0:
			args, d.queued = d.queued[0], d.queued[1:]
		case d.elements:
			args, err = d.chunk()
		case d.expires:
			d.expires = false
			args = append(d.begin("PEXPIREAT"), strconv.AppendInt(nil, d.item.Deadline, 10))
		default:
			if d.item, err = d.in.Next(); err == nil {
				if c := d.copied; c != nil {
					d.item.DB, d.item.Key, d.item.Deadline = c.DB, c.Key, c.Deadline
				}
				args, err = d.take()
			}
		}
		if err != nil || args != nil {
			return d.item.DB, args, err
		}
	}
}

func (d *Dump) begin(name string) [][]byte {
	d.args = append(d.args[:0], []byte(name), d.item.Key)
	return d.args
}

// take returns the first command for an item, or nil if it needs none yet.
func (d *Dump) take() (args [][]byte, err error) {
	e := &d.item
	switch {
	case e.Kind == rdb.KindLoss:
		return nil, d.Losses.Add(e.Loss)
	case e.Kind == rdb.KindFunction:
		d.args = append(d.args[:0], []byte("FUNCTION"), []byte("LOAD"))
		if d.replace {
			d.args = append(d.args, []byte("REPLACE"))
		}
		return append(d.args, e.Value), nil
	case e.Kind == rdb.KindAux && string(e.Key) == indexset.Aux:
		return nil, d.queueIndex(e.Value)
	case e.Kind == rdb.KindModule && !d.live:
		indexes, err := redisIndexes(e, d.Losses.Add)
		for i := 0; err == nil && i < len(indexes); i++ {
			err = d.queueIndex([]byte(indexes[i].Text))
		}
		return nil, err
	case e.Kind != rdb.KindItem, d.origins.Owns(e.DB, e.Key):
		return nil, nil
	}
	if loss := (Target{Level: d.level}).lossOfItem(e); loss != nil {
		return nil, d.Losses.Add(loss)
	}
	switch {
	case e.Type.Shape() == rdb.Map: // only RESTORE keeps compaction rules, and a vector's exact bits
		return d.whole(d.in, false)
	case isBinaryJSON(e.Module):
		return d.begin("JSON.GET"), fmt.Errorf("key %.64q: %w", e.Key, ErrBinaryJSON)
	case e.Module != nil:
		m, err := cache.OwnForm(e.Module) // a cluster below level 5 cannot restore CBOR
		if err != nil {
			return nil, fmt.Errorf("key %.64q: %w", e.Key, err)
		}
		return d.restore(new(rdb.Encoder).AppendModulePayload(nil, m)), nil
	case d.spares && e.Type.Shape() == rdb.NoContainer:
		return d.restore(new(rdb.Encoder).AppendPayload(nil, e.Value)), nil
	case d.spares, e.Type.Shape() == rdb.Stream, e.Type.Shape() != rdb.NoContainer && d.origins.Of(e.DB, e.Key) != nil:
		return d.whole(d.in, d.mayStage())
	case e.Type.Shape() != rdb.NoContainer:
		d.elements, d.expires = true, e.Deadline != 0
		if d.replace {
			return d.begin("DEL"), nil
		}
		return nil, nil
	}
	args = append(d.begin("SET"), e.Value)
	if e.Deadline != 0 {
		args = append(args, []byte("PXAT"), strconv.AppendInt(nil, e.Deadline, 10))
	}
	return args, nil
}

// queueIndex queues the commands for the stored definition of an index.
func (d *Dump) queueIndex(text []byte) error {
	create, err := indexset.Command(text)
	if err != nil {
		return err
	}
	if d.replace {
		d.queued = append(d.queued, command("FT.DROPINDEX", create[1]))
	}
	d.queued = append(d.queued, create)
	return nil
}

// redisIndexes returns the indexes in a module's data. lose decides on the rest of that data.
func redisIndexes(e *rdb.Event, lose func(*rdb.Loss) error) ([]*indexset.Definition, error) {
	indexes, losses := indexset.FromRedis(e)
	for _, loss := range losses {
		if err := lose(loss); err != nil {
			return nil, err
		}
	}
	return indexes, nil
}

// whole returns one command that creates a container. A stream needs that, because only RESTORE can create all of its
// parts. So does a key with an origin: any other command would load the origin's elements, and add to them.
// With mayStage, a large container goes to the Staging instead.
func (d *Dump) whole(in *rdb.Reader, mayStage bool) ([][]byte, error) {
	var all []rdb.Element
	for size := 0; ; {
		e, err := in.Element()
		if err == io.EOF {
			break
		}
		if err != nil {
			return nil, err
		}
		e.Text, e.Value, e.Deadline = bytes.Clone(e.Text), bytes.Clone(e.Value), min(e.Deadline, lastFieldDeadline)
		all = append(all, e)
		size += elementBytes + len(e.Text) + len(e.Value)
		if mayStage && size > d.staging.Above {
			return d.inPieces(all)
		}
	}
	typ := d.item.Type.Writable()
	if d.item.Type.Shape() == rdb.Stream {
		typ = rdb.StreamType(all)
	} else if len(all) == 0 {
		return nil, nil
	}
	enc := rdb.Encoder{ActiveTimes: true}
	payload := enc.AppendContainerPayload(nil, typ, len(all))
	for i := range all {
		payload = enc.AppendElement(payload, &all[i])
	}
	if d.VectorSet != nil && typ == rdb.TypeMap && isVectorSet(&all[len(all)-1]) {
		d.VectorSet(Key{d.item.DB, string(d.item.Key)}, len(payload))
	}
	return d.restore(payload), nil
}

// restore returns the command that creates the item from a payload.
func (d *Dump) restore(payload []byte) [][]byte {
	args := append(d.begin("RESTORE"), strconv.AppendInt(nil, d.item.Deadline, 10), payload, []byte("ABSTTL"))
	if d.replace || !d.spares && d.origins.Of(d.item.DB, d.item.Key) != nil { // the origin may have the key
		args = append(args, []byte("REPLACE"))
	}
	return args
}

// element returns the next element of the container.
func (d *Dump) element() (rdb.Element, error) {
	if d.held {
		d.held = false
		return d.next, nil
	}
	return d.in.Element()
}

// chunk returns the command that adds the next elements, or nil if there are none. The fields of one command have the same deadline.
func (d *Dump) chunk() ([][]byte, error) {
	shape := d.item.Type.Shape()
	d.text, d.ends = d.text[:0], d.ends[:0]
	deadline := int64(0)
	for range chunkElements {
		el, err := d.element()
		if err == io.EOF {
			d.elements = false
			break
		}
		if err != nil {
			return nil, err
		}
		if el.Twice || math.IsNaN(el.Score) {
			return nil, fmt.Errorf("key %.100q: the element %.100q is damaged", d.item.Key, el.Text)
		}
		if len(d.ends) > 0 && el.Deadline != deadline {
			d.next, d.held = el, true
			break
		}
		deadline = el.Deadline
		if shape == rdb.SortedSet {
			d.add(resp.AppendDouble(d.text, el.Score))
		}
		d.add(append(d.text, el.Text...))
		if shape == rdb.Hash {
			d.add(append(d.text, el.Value...))
		}
		if len(d.text) >= chunkBytes {
			break
		}
	}
	if len(d.ends) == 0 {
		return nil, nil
	}
	args, from := d.begin(adders[shape]), 0
	if deadline != 0 {
		args = append(d.begin("HSETEX"), []byte("PXAT"), strconv.AppendInt(nil, min(deadline, lastFieldDeadline), 10),
			[]byte("FIELDS"), strconv.AppendInt(nil, int64(len(d.ends)/2), 10))
	}
	for _, end := range d.ends {
		args = append(args, d.text[from:end])
		from = end
	}
	d.args = args
	return args, nil
}

// adders are the commands that add elements to a container.
var adders = [...]string{rdb.List: "RPUSH", rdb.Set: "SADD", rdb.Hash: "HSET", rdb.SortedSet: "ZADD"}

// add ends an argument that was appended to the text.
func (d *Dump) add(text []byte) {
	d.text = text
	d.ends = append(d.ends, len(text))
}
