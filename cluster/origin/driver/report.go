package driver

import (
	"slices"
	"time"

	"duva/cluster/origin"
	"duva/cluster/origin/driver/changes"
)

// reporter turns a relay's batches into calls to one origin's follower.
type reporter struct {
	origin  *Origin
	source  Source
	sharing *sharing
	pattern origin.Pattern
	status  Status // zero before the first inspection
	all     changes.Throttle
	why     origin.Reason // why all.Wanted is set
	fenced  bool          // loads may reach a standby
}

// report invalidates the keys that batch affects. If suspect is set, it inspects the tables first.
func (r *reporter) report(f origin.Follower, batch *changes.Batch, suspect bool) error {
	if suspect || r.status.Version == 0 {
		if covered, err := r.inspect(f); covered || err != nil {
			return err
		}
	}
	misread := batch.Version != 0 && batch.Version < r.status.Version
	changed := batch.Changes
	if misread { // Change.Source may index an older list of dependencies
		changed = nil
	}
	keys, all, err := r.keys(changed)
	if err != nil {
		return err
	}
	keys = r.origin.appendIrregular(keys)
	switch outdated := r.origin.outdated.Swap(nil); {
	case misread:
		r.wantAll(origin.ReasonSchema)
	case batch.Large.Has(r.origin.Index):
		r.wantAll(origin.ReasonOverflow)
	case batch.All.Has(r.origin.Index):
		r.wantAll(origin.ReasonUnkeyed)
	case all:
		r.wantAll(origin.ReasonLookup)
	case outdated != nil:
		r.wantAll(*outdated)
	}
	switch {
	case r.all.Take(time.Now()):
		return r.reportAll(func(done func()) { f.ChangedAll(r.why, done) })
	case len(keys) == 0:
		return nil
	}
	if err := r.raiseFence(keys, batch.End); err != nil {
		return err
	}
	Await(func(done func()) { f.Changed(keys, done) })
	return nil
}

// wantAll schedules an invalidation of all keys. If one is already pending, it keeps its reason.
func (r *reporter) wantAll(why origin.Reason) {
	if !r.all.Wanted {
		r.all.Wanted, r.why = true, why
	}
}

// inspect refreshes r.status and tells the follower of any change. The result covered is true if it has invalidated all
// keys.
func (r *reporter) inspect(f origin.Follower) (covered bool, err error) {
	before := r.status
	if r.status, err = r.source.Inspect(r.origin); err != nil {
		return false, err
	}
	statusErr := r.status.Err
	if statusErr != nil && (before.Err == nil || before.Err.Error() != statusErr.Error()) {
		f.Lost(statusErr)
	}
	switch {
	case statusErr == nil && (before.Err != nil || before.Version == 0):
		r.origin.beginSharing()
		return true, r.reportAll(f.Began)
	case before.Version != r.status.Version:
		r.wantAll(origin.ReasonSchema)
	}
	return false, nil
}

// reportAll calls a follower method that invalidates all keys. It first resets the fence, the log position that a
// standby must have replayed before it may load a key.
func (r *reporter) reportAll(call func(done func())) error {
	position, err := r.source.Horizon(r.origin)
	if err != nil {
		return err
	}
	r.fenced, r.all.Wanted = position != 0, false
	r.origin.mu.Lock()
	r.origin.fence.Reset(position)
	r.origin.mu.Unlock()
	Await(call)
	return nil
}

// raiseFence stops standbys from loading keys until they have replayed position, or all visible commits if position is
// 0.
func (r *reporter) raiseFence(keys [][]byte, position uint64) (err error) {
	if !r.fenced {
		return nil
	}
	if position == 0 {
		if position, err = r.source.Horizon(r.origin); err != nil {
			return err
		}
	}
	r.origin.mu.Lock()
	defer r.origin.mu.Unlock()
	r.origin.fence.Raise(keys, position)
	return nil
}

// keys returns the origin's keys that the changes invalidate. The result all is true if any other key may be affected
// too.
func (r *reporter) keys(changed []changes.Change) (keys [][]byte, all bool, err error) {
	depends := r.origin.Depends()
	lookups := make([][]changes.Change, len(depends)) // the rows for the query of each dependency
	for _, c := range changed {
		switch {
		case c.Origin != r.origin.Index:
		case c.Source == changes.WholeKey:
			keys = append(keys, c.Values[0])
		case c.Source < len(depends) && depends[c.Source].Query != "":
			lookups[c.Source] = append(lookups[c.Source], c)
		default:
			keys = r.appendKey(keys, c.Values)
		}
	}
	for i, rows := range lookups {
		if rows == nil {
			continue
		}
		found, all, err := r.resolve(&depends[i], rows)
		if all || err != nil {
			return keys, all, err
		}
		for _, wildcards := range found {
			keys = r.appendKey(keys, wildcards)
		}
	}
	return keys, false, nil
}

// appendKey appends the keys for a row's wildcard values. If one of them is NULL, the row has no key.
func (r *reporter) appendKey(keys, wildcards [][]byte) [][]byte {
	if slices.ContainsFunc(wildcards, func(value []byte) bool { return value == nil }) {
		return keys
	}
	return r.appendRegular(keys, wildcards)
}

// InvalidateAll asks the relay to invalidate all of the origin's keys, as soon as changes.Throttle allows.
func (o *Origin) InvalidateAll(why origin.Reason) { o.outdated.Store(&why) }
