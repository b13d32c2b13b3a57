package commit

import (
	"fmt"
	"io"

	"duva/cache"
	"duva/cluster/commit/entry"
	"duva/cluster/internal/bufpool/bulk"
	"duva/resp"
)

const (
	decodeCalls   = 64   // commands decoded at a time, so that the cache can overlap their lookups
	keptArguments = 4096 // a batch ends at this many arguments; a decoder retains room for twice as many
)

// decoder holds the next commands of an entry that no local client is waiting for. Its memory is reused.
type decoder struct {
	args   [][]byte
	keys   []cache.Key
	calls  [decodeCalls]cache.Call
	n      int // number of calls in batch
	batch  cache.Batch
	record *cache.Call // a Record or Checkpoint that follows the batch, or nil
}

// decodedReplyBytes limits the reply to a decoded command, which could otherwise repeat a value any number of times.
const decodedReplyBytes = 8 << 20

func newDecoder() *decoder {
	d := &decoder{batch: cache.Batch{Discards: true, Reply: resp.Reply{Bounds: new(resp.Bounds)}}}
	d.batch.Reply.Bounds.Most.Store(decodedReplyBytes)
	return d
}

// runDecoded decodes and runs the open entry's next commands. It returns false if a long command paused at the end of a
// slice. In a transaction, that can only happen before the first command.
func (p *Pipeline) runDecoded() (ended bool) {
	c, x := &p.committed, p.executor
	d := c.decoded
	if d == nil {
		if x.decoder == nil {
			x.decoder = newDecoder()
		}
		d = x.decoder
		p.decode(d)
	}
	x.space.Hear(p.Publishes)
	x.space.HearHome(p.HearsHome)
	x.space.Run(&d.batch)
	x.space.Hear(false)
	x.space.HearHome(false)
	if d.batch.First != nil {
		if c.decoded == nil {
			c.decoded, x.decoder = d, nil // the other pipelines will allocate a new decoder
		}
		return false
	}
	if c.decoded = nil; d.n > 0 {
		p.Waiters.Ran(&d.calls[0], nil)
		c.count(&d.calls[0], nil)
	}
	for i := 0; p.Hook != nil && i < d.n; i++ {
		p.Hook.Replayed(&d.calls[i])
	}
	switch r := d.record; {
	case r == nil:
	case r.Cmd == entry.Checkpoint:
		if c.overran() {
			c.reader.Abandon()
		}
	case !p.State.Change(x.space, r.Args, r.Now, r.Seed):
		p.damaged()
	}
	d.reset()
	return true
}

// decode reads the open entry's next commands into d.
func (p *Pipeline) decode(d *decoder) {
	reader, layout := &p.committed.reader, p.executor.space.Layout()
	d.batch.Known, d.batch.Pauses, d.batch.Whole = true, !reader.TxnBegun(), false
	for d.n < decodeCalls && len(d.args) < keptArguments && d.record == nil {
		c := &d.calls[d.n]
		var err error
		switch d.args, err = reader.Next(c, d.args, layout.Databases); {
		case err == io.EOF:
			if d.batch.Whole || !d.batch.Pauses || !p.joinNext() {
				return
			}
		case err != nil:
			p.damaged()
		case c.Cmd == entry.Preamble:
			p.follow(c.Args[1:])
		case c.Cmd == entry.Rewind:
			p.setBack(c.Now)
		case c.Cmd == entry.Record, c.Cmd == entry.Checkpoint:
			d.record = c
		default:
			c.Logged = p.committed.nextPosition()
			if reader.Past != nil {
				p.pasts.read, reader.Past = append(p.pasts.read, readPast{c.Logged.Index, reader.Past}), nil
			}
			p.committed.tallies.share(c)
			d.add(c, layout)
			d.batch.Whole = d.batch.Whole || reader.InTxn()
		}
	}
}

// joinedBytes is the maximum size of an entry that may share a batch with the previous entry.
const joinedBytes = 1 << 10

// joinNext tries to open the next entry before the current entry's commands have run, and reports whether it did. With
// many shards, most entries contain a single command, whose lookup could not otherwise overlap with any other. The two
// entries then count as one partly applied entry, so they are only joined if nothing on this node is waiting for the
// first to finish.
func (p *Pipeline) joinNext() bool {
	c := &p.committed
	if len(c.entries) < 2 || c.watched || p.Cluster == nil || p.Hook != nil || p.Proposes() || p.proposing() {
		return false
	}
	next := &c.entries[1]
	if len(next.Data) > joinedBytes || !entry.Plain(next.Data) || !entry.Plain(c.entries[0].Data) {
		return false
	}
	writes := c.place + c.reader.Place()
	c.entries = c.entries[1:]
	p.open(next)
	c.place = writes // Apply needs the running total
	return true
}

// damaged stops the server, because its keys would otherwise diverge from the other replicas.
func (p *Pipeline) damaged() {
	c := &p.committed
	panic(fmt.Sprintf("commit: entry %d of shard %d is damaged: %.80q", c.entries[0].Index, p.Number, c.reader.Rest()))
}

// add fills in a decoded write's keys and appends it to the batch.
func (d *decoder) add(c *cache.Call, layout *cache.Layout) {
	for i, arg := range c.Args {
		if len(arg) >= resp.OwnedBytes && !c.Cmd.Borrows(arg) {
			c.Args[i] = bulk.Clone(arg) // the cache keeps the argument, which must not pin the whole entry
		}
	}
	first := len(d.keys)
	keys, _ := c.Cmd.CountKeys(c.Args)
	for i := range keys {
		d.keys = append(d.keys, layout.Key(c.Args[c.Cmd.KeyAt(c.Args, i)]))
	}
	c.Keys = d.keys[first:len(d.keys):len(d.keys)]
	d.batch.Add(c)
	d.n++
}

func (d *decoder) reset() {
	d.batch.Reset()
	clear(d.calls[:min(d.n+1, decodeCalls)])
	clear(d.args)
	clear(d.keys)
	d.args, d.keys, d.n, d.record = d.args[:0], d.keys[:0], 0, nil
	if cap(d.args) > 2*keptArguments {
		d.args, d.keys = nil, nil
	}
}
