package commit

import "duva/cluster/internal/commit/entry"

// Seal notes that the log has ended, and that all its entries have been applied. So those in flight never will be.
// Their batches return to the senders, like those that wait and all that are added later.
func (p *Pipeline) Seal() {
	p.sealed, p.Suspended, p.leads, p.Submits, p.rewind = true, true, false, false, 0
	for i := range UnderWay {
		if p.entries[i].parts.first != nil {
			p.abort(p.entries[i].id, Elsewhere)
		}
		p.back.add(&p.indexes[i].reads)
	}
	p.ReturnWaiting()
	p.guests, p.lobby = nil, nil // their nodes apply the seal, too
	p.held, p.writer = false, entry.Writer{}
}

// Sealed reports whether Seal has been called.
func (p *Pipeline) Sealed() bool { return p.sealed }

// Inherit lets a new Pipeline continue with the index, the time and the texts at which a sealed one has ended.
func (p *Pipeline) Inherit(parent *Pipeline) {
	p.index, p.clock, p.logged, p.tick = parent.index, parent.clock, parent.logged, parent.tick
	p.Texts = parent.Texts.Clone()
}
