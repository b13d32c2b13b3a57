package feed

// A replica tells its master neither which commands it knows, nor that one has failed. So the Feed notes the writes
// that some servers cannot take.

// Feature is a kind of such writes.
type Feature uint8

// The features.
const (
	Indexes   Feature = iota
	ServerAPI         // a library of functions that uses the name server
	modules
	extendedStreams
	highDatabases
	features
)

// Gap describes writes that a replica may lack.
type Gap struct{ Subject, Meaning string }

// risks says which servers may lack each feature.
var risks = [features]struct {
	redis, valkey bool
	Gap
}{
	Indexes: {true, true, Gap{"indexes",
		"The replicas have received search indexes. A server without the search module has skipped them."}},
	ServerAPI: {true, false, Gap{"functions",
		"The replicas have received a library of functions that uses the name server, which Redis cannot load."}},
	modules: {true, true, Gap{"modules",
		"The replicas have received writes of JSON documents or Bloom filters. A server without these modules has " +
			"skipped them, and the other writes of their transactions and scripts."}},
	extendedStreams: {false, true, Gap{"streams",
		"A Valkey follows this server, so the replicas have not received the state of XNACK, XCFGSET and XADD IDMP, " +
			"nor streams with such state that RESTORE has created or that have replaced an expired key."}},
	highDatabases: {true, true, Gap{"databases",
		"The replicas have received writes for a database above 15. A server with fewer databases has skipped them, " +
			"or has run them in another database."}},
}

// defaultDatabases is the default of the setting databases in Redis and Valkey.
const defaultDatabases = 16

// Use notes that the stream has a feature.
func (f *Feed) Use(feature Feature) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.used[feature] = true
}

// Forget notes that nothing with one of some features exists any more.
func (f *Feed) Forget(gone ...Feature) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, feature := range gone {
		f.used[feature] = false
	}
}

// ForgetKeys notes that the stream deletes all keys.
func (f *Feed) ForgetKeys() { f.Forget(modules, extendedStreams, highDatabases) }

// UseModules notes a write of a JSON document or a Bloom filter.
func (f *Feed) UseModules() { f.Use(modules) }

// UseDatabase notes a write in a database.
func (f *Feed) UseDatabase(db int) {
	if db >= defaultDatabases {
		f.Use(highDatabases)
	}
}

// UseExtendedStreams notes a write of XNACK or XADD IDMP, and reports whether it may be sent. Valkey would discard the
// whole transaction around it.
func (f *Feed) UseExtendedStreams() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.used[extendedStreams] = f.served[Valkey]
	return !f.served[Valkey]
}

// ServesValkey reports whether a Valkey has had a full sync of the present history.
func (f *Feed) ServesValkey() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.served[Valkey]
}

func (h *history) gaps() (all []Gap) {
	for feature, risk := range risks {
		if h.used[feature] && (risk.redis && h.served[Redis] || risk.valkey && h.served[Valkey]) {
			all = append(all, risk.Gap)
		}
	}
	return all
}
