package commit

import (
	"duva/cluster/commit/entry"
)

// The proposer refers to a script by its digest if the script is in Pipeline.Texts. This is a guess, because entries
// that it has not applied yet may evict the script. The entry is then void: every replica skips its commands, and the
// proposer retries its writes in a new entry with the full sources. So however stale the proposer's view of the log is,
// a wrong guess only costs one round trip.

// noTexts is always empty.
var noTexts entry.Texts

// knownTexts returns entry.Writer.Known for the next entry.
func (p *Pipeline) knownTexts() *entry.Texts {
	if p.resends {
		return &noTexts
	}
	return &p.Texts
}

// listTexts tells the Writer which scripts an entry runs.
func (p *Pipeline) listTexts(e *proposal) {
	p.resends = false
	for r := e.parts.first; r != nil; r = r.next {
		for c := r.Batch.First; c != r.last.Next; c = c.Next {
			if proposed(c) && p.writer.List(c) && p.Hook != nil {
				e.full = false // don't send another entry early: the Hook would assume that this one had run
			}
		}
	}
}

// applyTexts updates the script cache from an entry that is being opened. It returns the entry, stripped of its
// commands if it is void.
func (p *Pipeline) applyTexts(data []byte) []byte {
	c, void := &p.committed, false
	c.listed, void = p.Texts.Apply(data, c.listed)
	if !void {
		return data
	}
	parts := p.take(c.id).parts
	p.resends = p.resends || parts.first != nil
	p.proposeAgain(&parts)
	if p.Hook != nil {
		p.Hook.Ended(c.id, false)
	}
	return data[:entry.PrefixBytes]
}
