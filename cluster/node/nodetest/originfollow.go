package nodetest

import (
	"maps"
	"time"
)

// CutOff ends the connection for notices. Another one follows.
func (o *Origin) CutOff() {
	o.Cut(func(connect func()) { o.w.host.After(o.w.upTo(time.Second), connect) })
}

// notice sends a notice of a change that is visible.
func (o *Origin) notice(key string) { o.Announce(key)() }

// Commit is a Change that is announced some time before it is visible. Then it calls committed.
func (o *Origin) Commit(key string, committed func(version int)) {
	visible := o.Announce(key)
	o.w.host.After(o.w.upTo(3*o.Slow), func() {
		o.rows[key]++
		visible()
		committed(o.rows[key])
	})
}

// Tamper is a Change without a notice.
func (o *Origin) Tamper(key string) { o.rows[key]++ }

// Promise notes that all later reads must see a version of a row.
func (o *Origin) Promise(key string, version int) { o.Noticed[key] = max(o.Noticed[key], version) }

// observe is Notices.Sending: the versions of this moment are promised when the node has handled the notice.
func (o *Origin) observe(keys [][]byte) (handled func()) {
	versions := map[string]int{}
	if keys == nil {
		maps.Copy(versions, o.rows)
	}
	for _, key := range keys {
		versions[string(key)] = o.rows[string(key)]
	}
	return func() {
		for key, version := range versions {
			o.Promise(key, version)
		}
	}
}
