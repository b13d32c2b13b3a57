package commit

import "duva/cluster/commit/entry"

// Seal tells the Pipeline that the log has ended and all of its entries have been applied, so the entries still in
// flight never will be. Their batches go back to their senders, as do all queued batches and any that are added later.
func (p *Pipeline) Seal() {
	p.sealed, p.Suspended, p.leads, p.Submits, p.rewind = true, true, false, false, 0
	for i := range UnderWay {
		if p.entries[i].parts.first != nil {
			p.abort(p.entries[i].id, Elsewhere)
		}
		p.back.add(&p.indexes[i].reads)
	}
	p.ReturnWaiting()
	p.forwarded, p.forwardQueue = nil, nil // the nodes that submitted them will apply the seal too
	p.held, p.writer = false, entry.Writer{}
}

// Sealed reports whether Seal has been called.
func (p *Pipeline) Sealed() bool { return p.sealed }

// Inherit makes a new Pipeline continue from a sealed parent's index, time and script cache.
func (p *Pipeline) Inherit(parent *Pipeline) {
	p.index, p.clock, p.logged, p.tick = parent.index, parent.clock, parent.logged, parent.tick
	p.Texts = parent.Texts.Clone()
}
