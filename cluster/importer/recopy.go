package importer

import (
	"maps"
	"slices"
)

// A dump that takes longer than the TTLs in it makes most keys late. They are too many for the pause of FINISH, so an
// import copies them while the source accepts writes, one batch at a time:
//
//	stream    ... applied |  commands that the copies may contain  | later commands ...
//	                  NextCopies                           PassedEarlyCopies
//
// A command in between puts its keys aside again. A pass copies each key once, and leaves those for the next pass.

// copyBatch is the number of keys in a batch. So many may also wait for FINISH.
const copyBatch = 2048

// mostFutile is the number of futile passes after which the keys are left to FINISH. One proves nothing, because most
// late keys appear during the first pass.
const mostFutile = 3

// recopying is the state of these passes.
type recopying struct {
	queue  []Key // the rest of the pass
	batch  []Key // until PassedEarlyCopies
	began  int   // keys at the beginning of the last pass; 0: its result is known
	futile int   // passes in a row that have not halved them
	floor  int   // no pass begins for so many keys, because they return as fast as they are copied
}

// NeedsCopies reports whether keys should be copied before FINISH, now or after PassedEarlyCopies.
func (p *Plan) NeedsCopies() bool {
	r, late := &p.recopy, len(p.aside)-p.failed
	if len(r.queue) > 0 || len(r.batch) > 0 {
		return true
	}
	if r.began > 0 {
		if late > r.began/2 {
			r.futile++
		} else {
			r.futile, r.floor = 0, 0
		}
		if r.futile == mostFutile {
			r.futile, r.floor = 0, 2*late
		}
		r.began = 0
	}
	return late > max(copyBatch, r.floor)
}

// CopyAll begins a pass over all keys that are aside, however few they are. It includes those whose commands have
// failed, which other passes leave out: the later such a key is copied, the surer its command cannot take effect.
func (p *Plan) CopyAll() {
	for key, until := range p.aside {
		p.aside[key] = min(until, untilRecopied)
	}
	p.failed = 0
	p.recopy.queue, p.recopy.began = slices.Collect(maps.Keys(p.aside)), 0
}

// NextCopies returns the keys to copy now, perhaps none. All commands must have Ended. The caller then calls either
// PassedEarlyCopies or CopiesFailed.
func (p *Plan) NextCopies() []Key {
	r := &p.recopy
	if p.early != nil || !p.NeedsCopies() {
		return nil
	}
	if len(r.queue) == 0 {
		r.began = len(p.aside) - p.failed
		r.queue = slices.AppendSeq(make([]Key, 0, len(p.aside)), maps.Keys(p.aside))
	}
	for ; len(r.queue) > 0 && len(r.batch) < copyBatch; r.queue = r.queue[1:] {
		if until, ok := p.aside[r.queue[0]]; ok && until != untilCopied {
			r.batch = append(r.batch, r.queue[0])
			p.CopiedEarly(r.queue[0])
		}
	}
	if len(r.queue) == 0 {
		r.queue = nil
	}
	return r.batch
}

// CopiesFailed puts the keys of the last batch aside again. An error ends the import.
func (p *Plan) CopiesFailed() error {
	batch := p.recopy.batch
	p.PassedEarlyCopies()
	p.recopy.began = 0 // this pass does not show how fast keys return
	for _, key := range batch {
		if err := p.putAside(key, untilRecopied); err != nil {
			return err
		}
	}
	return nil
}
