package driver

import (
	"maps"
	"slices"
	"sync"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin/driver/changes"
	"duva/cluster/origin/driver/lookups"
	"duva/config"
)

// A lookup is a query that finds the keys affected by a changed row. One node, the runner, sends its results to the
// others. A node waits up to shareTimeout for them. Then it runs the queries itself and doesn't wait again for
// shareBackoff, so that a runner that lags or isn't following barely delays the others.
const (
	shareTimeout = LookupTimeout / 2
	shareBackoff = 5 * time.Second
)

// exchange shares an origin's lookup results with other nodes; see package lookups.
type exchange struct {
	peers   lookups.Peers
	timeout time.Duration
	arrived chan struct{} // signaled when a result arrives

	mu      sync.Mutex
	results lookups.Buffer
}

// ShareLookups implements lookups.Sharer.
func (o *Origin) ShareLookups(peers lookups.Peers) {
	o.exchange = &exchange{peers: peers, timeout: shareTimeout, arrived: make(chan struct{}, 1)}
}

// ReceiveLookup implements lookups.Sharer.
func (o *Origin) ReceiveLookup(r *lookups.Result) {
	x := o.exchange
	x.mu.Lock()
	defer x.mu.Unlock()
	x.results.Add(r)
	outbound.Signal(x.arrived)
}

// take calls lookups.Buffer.Take. If wait is set, it waits up to x.timeout for missing results.
func (x *exchange) take(ids []lookups.ID, wait bool) (found []*lookups.Result, missing []lookups.ID) {
	for timeout := time.After(x.timeout); ; {
		x.mu.Lock()
		more, missing := x.results.Take(ids)
		x.mu.Unlock()
		found, ids = append(found, more...), missing
		if missing == nil || !wait {
			return found, missing
		}
		select {
		case <-x.arrived:
		case <-timeout:
			wait = false
		}
	}
}

// beginSharing drops the results from earlier connections, because a server restored from a backup may reuse log
// positions. Notifications from triggers have no log positions, so nodes number them from the last barrier token (see
// changes.Stamps). If the origin uses triggers and has a get query, beginSharing starts a barrier to get a first token.
func (o *Origin) beginSharing() {
	x := o.exchange
	if x == nil {
		return
	}
	x.mu.Lock()
	x.results = lookups.Buffer{}
	x.mu.Unlock()
	if !o.Settings.FollowLog && o.Settings.Get != "" {
		o.await(true, func(error) {})
	}
}

// sharing is the lookup-sharing state common to all reporters of one relay.
type sharing struct {
	server  string    // see Located; if empty, nothing is shared
	resumes time.Time // when shareBackoff ends
}

func newSharing(source Source) *sharing {
	if r, ok := source.(*route); ok {
		return &sharing{server: r.primary.Server}
	}
	return new(sharing)
}

// resolve is like lookUp, but reuses other nodes' results, or sends them its own.
func (r *reporter) resolve(d *config.Dependency, changed []changes.Change) (wildcards [][][]byte, all bool, err error) {
	named, rows := r.identify(d, changed)
	if len(named) == 0 {
		return r.lookUp(d, rows)
	}
	x := r.origin.exchange
	role := x.peers.Role()
	wait := role == lookups.Receiver && time.Now().After(r.sharing.resumes)
	found, missing := x.take(slices.Collect(maps.Keys(named)), wait)
	if wait && missing != nil {
		r.sharing.resumes = time.Now().Add(shareBackoff)
	}
	for _, id := range missing {
		rows = append(rows, named[id])
	}
	// Call lookUp even with no rows, so that syncLookups notices the use of shared results.
	wildcards, all, err = r.lookUp(d, rows)
	own := &lookups.Result{Origin: r.origin.Index, IDs: missing, Wildcards: wildcards, All: all}
	if err == nil && role == lookups.Runner && missing != nil && own.Bytes() <= lookups.MaxBytes {
		x.peers.Send(own)
	}
	for _, result := range found {
		wildcards, all = append(wildcards, result.Wildcards...), all || result.All
	}
	return wildcards, all, err
}

// identify splits the changed rows into those that have a cluster-wide lookup ID and those that don't.
func (r *reporter) identify(d *config.Dependency, changed []changes.Change) (map[lookups.ID][][]byte, [][][]byte) {
	var scope lookups.Scope
	shares := r.origin.exchange != nil && r.sharing.server != ""
	if shares {
		scope = lookups.NewScope(r.sharing.server, r.origin.Settings.String(), d.Query)
	}
	named := map[lookups.ID][][]byte{}
	var others [][][]byte
	for _, c := range changed {
		if !shares || c.Stamp == 0 {
			others = append(others, c.Values)
		} else {
			named[scope.ID(c.Stamp, c.Values)] = c.Values
		}
	}
	return named, others
}

var _ lookups.Sharer = (*Origin)(nil)
