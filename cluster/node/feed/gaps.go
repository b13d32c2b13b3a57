package feed

// A replica tells its master neither which commands it supports nor when one fails. So the Feed tracks the kinds of
// writes that some servers cannot apply.

// Feature is a kind of write that some servers cannot apply.
type Feature uint8

// The features.
const (
	Indexes   Feature = iota
	ServerAPI         // a function library that refers to the Lua global "server"
	modules
	extendedStreams
	highDatabases
	fieldTTLs      // hash field TTLs, sent in a guard script that ignores an unknown command
	recentCommands // newer commands that were sent without a guard
	features
)

// Gap describes writes that a replica may be missing.
type Gap struct{ Subject, Meaning string }

// risks lists which servers may not support each feature.
var risks = [features]struct {
	redis, valkey bool
	Gap
}{
	Indexes: {true, true, Gap{"indexes",
		"The replicas were sent search indexes. A server without the search module has skipped them."}},
	ServerAPI: {true, false, Gap{"functions",
		"The replicas were sent a function library that uses the name server, which Redis cannot load."}},
	modules: {true, true, Gap{"modules",
		"The replicas were sent writes to arrays, or to module types such as JSON documents and time series. A server " +
			"without these types has skipped them, along with the other writes in the same transactions and scripts."}},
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

// defaultDatabases is the default number of databases in Redis and Valkey.
const defaultDatabases = 16

// Use records that the stream contains a feature.
func (f *Feed) Use(feature Feature) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.used[feature] = true
}

// Forget records that no data using the given features exists any more.
func (f *Feed) Forget(gone ...Feature) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, feature := range gone {
		f.used[feature] = false
	}
}

// ForgetKeys records that the stream has deleted all keys.
func (f *Feed) ForgetKeys() {
	f.Forget(modules, extendedStreams, highDatabases, fieldTTLs, recentCommands)
}

// UseModules records a write to an array or a module type.
func (f *Feed) UseModules() { f.Use(modules) }

// UseDatabase records a write to database db.
func (f *Feed) UseDatabase(db int) {
	if db >= defaultDatabases {
		f.Use(highDatabases)
	}
}

// UseExtendedStreams records a stream write that needs Redis 8.8, such as XNACK or XADD IDMP, and reports whether it
// may be sent. Valkey and Redis 7 would discard the whole transaction that contains it.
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

// UseFieldTTLs records that a hash field is getting a TTL, and reports whether the command must be wrapped in a guard
// script.
func (f *Feed) UseFieldTTLs() (guarded bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.oldest < BeforeFieldTTLs:
		return false
	case f.served[Duva]: // IMPORT doesn't run scripts
		f.used[recentCommands] = true
		return false
	}
	f.used[fieldTTLs] = true
	return true
}

// ServesValkey reports whether a Valkey replica has had a full sync in the current history.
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
