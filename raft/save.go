package raft

// diskState is the machine's knowledge of its disk.
type diskState struct {
	seq      Seq    // of the newest Save
	saved    Seq    // Saves up to this one are durable
	promised Seq    // the newest Save that changed term, vote or doubt
	marks    []mark // Saves that moved the end of the log and are not durable yet; both fields ascend
	durable  Index  // entries up to here are durable
	commit   Index  // in the newest Save, with Options.Guards
	waiting  Time   // when the oldest unfinished Save was ordered, or the last one finished

	tail      Index // entries up to here are committed and durable
	tailBytes int   // cost of the entries after tail, without those from an earlier life

	stalled, full bool
}

// mark is the end of the log after a Save. A truncation lowers earlier marks: the entries that their Saves make durable
// above it are not part of the log any more.
type mark struct {
	seq  Seq
	last Index
}

// restart notes that an empty log, which begins after at, has replaced the old one.
func (d *diskState) restart(at Index) {
	d.marks = d.marks[:0]
	d.durable = 0
	d.tail = at
	d.tailBytes = 0
}

// save returns the Save of this Step, and creates it if necessary.
func (m *Machine) save() *Save {
	if m.out.Save == nil {
		if m.disk.seq == m.disk.saved {
			m.disk.waiting = m.now
		}
		m.disk.seq++
		m.out.save.Seq = m.disk.seq
		m.out.Save = &m.out.save
		if m.cfg.Volatile {
			m.disk.saved = m.disk.seq
		}
	}
	return m.out.Save
}

// promise saves a change of term, vote or doubt. No message leaves before that is durable.
func (m *Machine) promise() {
	m.save()
	m.disk.promised = m.disk.seq
}

// markLast records the end of the log after the Save of this Step.
func (m *Machine) markLast() {
	d := &m.disk
	if m.cfg.Volatile {
		d.durable = m.log.last
		return
	}
	if n := len(d.marks); n > 0 && d.marks[n-1].seq == d.seq {
		d.marks[n-1].last = m.log.last
	} else {
		d.marks = append(d.marks, mark{d.seq, m.log.last})
	}
}

// appendEntry adds e to the end of the log.
func (m *Machine) appendEntry(e Entry) {
	if s := m.save(); !s.appended {
		s.appended, s.after = true, m.log.last
	}
	m.log.append(e)
	m.disk.tailBytes += e.cost()
	m.snap.grown += e.cost()
	m.markLast()
	if e.Kind == ConfigEntry {
		c, err := ParseConfiguration(e.Data)
		if err != nil {
			panic("raft: an invalid config entry in the log")
		}
		m.configs = append(m.configs, c)
		if m.role == Leader {
			m.syncPeers()
		}
	}
}

// truncate removes the entries after to, which is at least the commit index. chain is the hash of the log up to to.
func (m *Machine) truncate(to Index, chain uint64) {
	s := m.save()
	s.truncate = to
	s.Truncate = &s.truncate
	d := &m.disk
	m.log.truncate(to, chain)
	d.durable = min(d.durable, to)
	n := 0
	for _, mk := range d.marks {
		mk.last = min(mk.last, to)
		if n == 0 || mk.last > d.marks[n-1].last {
			d.marks[n] = mk
			n++
		}
	}
	d.marks = d.marks[:n]
	d.tail = min(d.tail, to)
	d.tailBytes = costOf(m.log.slice(max(d.tail, m.log.first-1), to))
	for m.config().Version > to {
		m.configs = m.configs[:len(m.configs)-1]
	}
	m.checked = min(m.checked, to)
}

// durableAt returns the Save that makes the entries up to i durable, or 0 if they already are.
func (m *Machine) durableAt(i Index) Seq {
	if i <= m.disk.durable {
		return 0
	}
	for _, mk := range m.disk.marks {
		if mk.last >= i {
			return mk.seq
		}
	}
	return m.disk.seq
}

func (m *Machine) onSaved(seq Seq) {
	d := &m.disk
	if seq <= d.saved || seq > d.seq {
		return
	}
	if d.saved < d.promised && seq >= d.promised && m.vote != 0 && m.leader == 0 {
		m.voteTook = min(m.now-d.waiting, m.cfg.DiskStall)
		m.resetElection() // the vote or the request for votes leaves only now
	}
	m.endTrial(seq)
	d.saved = seq
	d.waiting = m.now
	n := 0
	for n < len(d.marks) && d.marks[n].seq <= seq {
		d.durable = max(d.durable, d.marks[n].last)
		n++
	}
	d.marks = append(d.marks[:0], d.marks[n:]...)
	if m.role == Candidate {
		m.countVotes()
	}
}

// moveTail stops counting entries against TailBytes that are now committed and durable.
func (m *Machine) moveTail() {
	d := &m.disk
	to := min(m.commit, d.durable)
	if to <= d.tail {
		return
	}
	d.tailBytes -= costOf(m.log.slice(max(d.tail, m.log.first-1), to))
	d.tail = to
}

// finishSave completes the Save of this Step, if there is one.
func (m *Machine) finishSave() {
	s := m.out.Save
	if s == nil {
		return
	}
	if m.cfg.Volatile && s.Reset == nil && !s.Drop {
		m.out.Save = nil
		return
	}
	if s.appended {
		s.Entries = m.log.slice(s.after, m.log.last)
	}
	s.Hard = Hard{m.term, m.vote, m.commit, m.log.last, m.log.lastChain()}
	if m.cfg.Guards {
		m.disk.commit = m.commit
	}
}

// stalled reports whether the disk is too slow to lead: the log has said so, or a Save takes longer than DiskStall.
func (m *Machine) stalled() bool {
	d := &m.disk
	return d.stalled || d.seq > d.saved && m.now >= d.waiting+m.cfg.DiskStall+m.grace
}

// onDisk handles news of the disk. A leader that cannot write looks for a successor at its next heartbeat.
// Followers stay followers.
func (m *Machine) onDisk(e DiskEvent) {
	switch e {
	case DiskStalled:
		m.disk.stalled = true
	case DiskFull:
		m.disk.full = true
	case DiskBusy:
		m.disk.waiting = m.now
	case DiskWell:
		m.disk.stalled = false
	case DiskRoom:
		m.disk.full = false
		m.forgetOffers(0)
	case DiskDamaged:
		m.halt(Evidence{Kind: Damaged, Term: m.term})
	}
}

// Clone returns a copy that stays valid after the next Step. It shares the Data of entries.
func (s *Save) Clone() *Save {
	if s == nil {
		return nil
	}
	c := *s
	c.Entries = append([]Entry(nil), s.Entries...)
	if s.Reset != nil {
		c.Reset = &c.reset
	}
	if s.Truncate != nil {
		c.Truncate = &c.truncate
	}
	if s.Snap != nil {
		c.Snap = &c.snap
	}
	if s.Doubt != nil {
		c.Doubt = &c.doubt
	}
	return &c
}

// Clone returns a copy that stays valid after the next Step. It shares the Data of entries.
func (m *Message) Clone() Message {
	c := *m
	c.Entries = append([]Entry(nil), m.Entries...)
	c.Runs = append([]Run(nil), m.Runs...)
	c.Agreed = append([]Agreed(nil), m.Agreed...)
	return c
}
