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
	fieldTTLs      // sent with a guard
	recentCommands // sent without one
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
		"The replicas were sent search indexes. A server without the search module has skipped them."}},
	ServerAPI: {true, false, Gap{"functions",
		"The replicas were sent a function library that uses the name server, which Redis cannot load."}},
	modules: {true, true, Gap{"modules",
		"The replicas were sent writes to JSON documents or Bloom filters. A server without these modules has " +
			"skipped them, along with the other writes in the same transactions and scripts."}},
	extendedStreams: {true, true, Gap{"streams",
		"Valkey or an older Redis is replicating from this server, so the replicas were not sent the state of XNACK, " +
			"XCFGSET and XADD IDMP. They are also missing streams with such state that were created by RESTORE or " +
			"that replaced an expired key."}},
	highDatabases: {true, true, Gap{"databases",
		"The replicas were sent writes for a database above 15. A server with fewer databases has skipped them or " +
			"applied them to another database."}},
	fieldTTLs: {true, true, Gap{"field-ttls",
		"The replicas were sent hash field TTLs. Redis before 7.4 and Valkey before 9 store the fields without their " +
			"TTLs, so the fields would no longer expire after a cutover."}},
	recentCommands: {true, true, Gap{"versions",
		"The replicas were sent XNACK, XCFGSET or XADD IDMP, which need Redis 8.8, or hash field TTLs, which need " +
			"Redis 7.4 or Valkey 9. An older server has skipped them, along with the other writes in the same " +
			"transactions and scripts."}},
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
func (f *Feed) ForgetKeys() {
	f.Forget(modules, extendedStreams, highDatabases, fieldTTLs, recentCommands)
}

// UseModules notes a write of a JSON document or a Bloom filter.
func (f *Feed) UseModules() { f.Use(modules) }

// UseDatabase notes a write in a database.
func (f *Feed) UseDatabase(db int) {
	if db >= defaultDatabases {
		f.Use(highDatabases)
	}
}

// UseExtendedStreams notes a write of XNACK or XADD IDMP, and reports whether it may be sent. Valkey and Redis 7
// would discard the whole transaction around it.
func (f *Feed) UseExtendedStreams() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.served[Valkey] || f.oldest == BeforeFieldTTLs:
		f.used[extendedStreams] = true
		return false
	case f.oldest == BeforeExtendedStreams:
		f.used[recentCommands] = true
	}
	return true
}

// UseFieldTTLs notes that a field of a hash gets a TTL, and reports whether a script must guard the command.
func (f *Feed) UseFieldTTLs() (guarded bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.oldest < BeforeFieldTTLs:
		return false
	case f.served[Duva]: // IMPORT runs no scripts
		f.used[recentCommands] = true
		return false
	}
	f.used[fieldTTLs] = true
	return true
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
