package commit

import (
	"duva/cluster/internal/commit/entry"
	"duva/cluster/internal/level"
)

// A proposer names a script by its digest if Pipeline.Texts has it. That is a guess, because entries that it has not
// applied yet may displace the text. All replicas then find the entry void, and the proposer puts its writes into
// another one with whole texts. So a wrong guess costs one round trip, whatever the proposer believes about the log.

// noTexts stays empty.
var noTexts entry.Texts

// knownTexts returns entry.Writer.Known for the next entry.
func (p *Pipeline) knownTexts() *entry.Texts {
	switch {
	case p.Terms.Level < level.Texts:
		return nil
	case p.resends:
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
				e.full = false // the Hook would admit the calls of a further entry as if this one had run
			}
		}
	}
}

// applyTexts applies the texts of an entry that is being opened. It returns the entry, without commands if it is void.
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
