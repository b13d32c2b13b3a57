package importer

import (
	"maps"
	"slices"
)

// If loading the dump takes longer than the TTLs in it, most keys are set aside because their commands come too late.
// That is too many to copy while FINISH pauses the source, so an import copies them one batch at a time while the
// source still accepts writes:
//
//	stream    ... applied |  commands that the copies may contain  | later commands ...
//	                  NextCopies                           PassedEarlyCopies
//
// If a command between the two calls uses a copied key, its keys are set aside again. A pass goes through the keys
// once, and leaves those that are set aside again for the next pass.

// copyBatch is the maximum number of keys in a batch. It is also the number of keys that may be left for FINISH.
const copyBatch = 2048

// maxFutile is the number of consecutive passes that may fail to halve the number of keys before the rest is left for
// FINISH. A single such pass proves nothing, because most keys are set aside during the first pass.
const maxFutile = 3

// recopying is the state of the passes that copy the keys that are set aside.
type recopying struct {
	queue   []Key // the keys that remain in this pass
	batch   []Key // the batch being copied, until PassedEarlyCopies
	initial int   // number of keys when the last pass began; 0 once that pass has been evaluated
	futile  int   // consecutive passes that did not halve the number of keys
	floor   int   // start no pass for this many keys or fewer, because earlier passes could not reduce them
}

// NeedsCopies reports whether keys should be copied before FINISH, now or after PassedEarlyCopies.
func (p *Plan) NeedsCopies() bool {
	r, late := &p.recopy, len(p.aside)-p.failed
	if len(r.queue) > 0 || len(r.batch) > 0 {
		return true
	}
	if r.initial > 0 {
		if late > r.initial/2 {
			r.futile++
		} else {
			r.futile, r.floor = 0, 0
		}
		if r.futile == maxFutile {
			r.futile, r.floor = 0, 2*late
		}
		r.initial = 0
	}
	return late > max(copyBatch, r.floor)
}

// CopyAll starts a pass over all keys that are set aside, however few. Unlike other passes, it includes the keys of
// failed commands. Those are copied as late as possible, to be as sure as possible that their commands can no longer
// take effect.
func (p *Plan) CopyAll() {
	for key, until := range p.aside {
		p.aside[key] = min(until, untilRecopied)
	}
	p.failed = 0
	p.recopy.queue, p.recopy.initial = slices.Collect(maps.Keys(p.aside)), 0
}

// NextCopies returns the keys to copy now, if any. Ended must have been called for all commands. The caller then calls
// either PassedEarlyCopies or CopiesFailed.
func (p *Plan) NextCopies() []Key {
	r := &p.recopy
	if p.early != nil || !p.NeedsCopies() {
		return nil
	}
	if len(r.queue) == 0 {
		r.initial = len(p.aside) - p.failed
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

// CopiesFailed sets the last batch's keys aside again. An error ends the import.
func (p *Plan) CopiesFailed() error {
	batch := p.recopy.batch
	p.PassedEarlyCopies()
	p.recopy.initial = 0 // don't evaluate this pass, because it says nothing about how fast keys are set aside
	for _, key := range batch {
		if err := p.putAside(key, untilRecopied); err != nil {
			return err
		}
	}
	return nil
}
