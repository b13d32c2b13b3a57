package commit

// Witness is told which entry a Pipeline is applying, so that it can identify an entry that crashes the process.
type Witness interface {
	// Opens is called before an entry's first command runs. If it returns true, Closed is called after the last
	// command, and before any later entry of the shard is opened.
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
