package commit

import (
	"bytes"
	"cmp"
	"slices"

	"duva/cache"
	"duva/cache/script"
)

// pasts holds a log's PAST records. A past is the set of causal dependencies that orders the entry's Pub/Sub messages
// relative to messages sent by other routes; see Ports.AppendPast.
type pasts struct {
	next []byte     // buffer for the next entry's record
	read []readPast // the records decoded since Begin, sorted by index
}

type readPast struct {
	index uint64
	past  []byte // points into the entry
}

// pastOf returns the PAST record that an entry needs, or nil.
func (p *Pipeline) pastOf(e *proposal) []byte {
	if p.AppendPast == nil {
		return nil
	}
	publishes, complete := false, true
	for r := e.parts.first; r != nil; r = r.next {
		for c := r.Batch.First; c != r.last.Next; c = c.Next {
			if c.Cmd.Flags&cache.PubSub == 0 && (c.Cmd.Handler == nil || !script.MayPublish(c.Cmd, c.Args)) {
				continue
			}
			if c.Cmd.Flags&(cache.Write|cache.ReadOnly) == 0 {
				r.sendsPlain = true // its messages are not in the entry, and have not been sent yet
			}
			publishes = publishes || proposed(c)
		}
		complete = complete && !r.sendsPlain
		if r.sendsPlain && r.Then != nil {
			r.Then.sendsPlain = true
		}
	}
	if !publishes || !complete {
		return nil
	}
	p.pasts.next = p.AppendPast(p.pasts.next[:0], p.Number)
	return p.pasts.next
}

// Past returns a copy of the PAST record of an entry decoded since Begin, or nil.
func (p *Pipeline) Past(index uint64) []byte {
	byIndex := func(r readPast, index uint64) int { return cmp.Compare(r.index, index) }
	if at, found := slices.BinarySearchFunc(p.pasts.read, index, byIndex); found {
		return bytes.Clone(p.pasts.read[at].past)
	}
	return nil
}
