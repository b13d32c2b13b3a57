package commit

// Witness learns which entry a Pipeline is applying, so that it can name one that ends the process.
type Witness interface {
	// Opens is called before the first command of an entry runs. If it returns true, Closed follows after the last one,
	// and no later entry of the shard begins before that.
	Opens(shard int, e *Entry) (watched bool)
	Closed(shard int)
}

func (p *Pipeline) witnessOpen(e *Entry) {
	p.committed.watched = p.Witness != nil && p.Witness.Opens(p.Number, e)
}

func (p *Pipeline) witnessClose() {
	if p.committed.watched {
		p.Witness.Closed(p.Number)
	}
}
