package estimate

import (
	"maps"
	"math/bits"
	"slices"
	"strconv"
	"strings"
)

// Source describes a server, all shards of a cluster, or an RDB file. Sizes are in bytes.
type Source struct {
	Databases     []*Database
	Touched       bool // our reads change the keys' idle times
	Password, TLS bool // whether the connection needed a password, and TLS
	Settings      Info // from CONFIG GET, if the server allows it

	product  string
	nodes    int   // 0 for a file
	used     int64 // used_memory, or 0 if unknown
	tables   int64 // the estimated part of used_memory in hash tables
	data     int64 // the part of used_memory that MEMORY USAGE should account for; 0 if unknown
	overhead int64 // the part of used_memory that belongs to no key
	limit    int64 // maxmemory, or 0 if there is no limit
	peak     int64 // used_memory_peak

	linkDown    bool // a replica has lost its master
	hasReplicas bool
	aofBase     bool // the file is only the base of an append-only file

	policy                               string // the eviction policy; "" for noeviction
	cluster, replica, appendOnly, search bool

	commands, modules []string
	bins              []bin
	indexes           searchIndexes
}

// Database is one database of one node.
type Database struct {
	Number   int
	Complete bool // the survey has seen all keys

	keys, expiring int64 // as reported by the source
	seen           int64 // keys that the survey has seen

	// The sum of the sizes of the seen keys that are not huge, and the sum of their squares.
	bytes, squares   float64
	hugeBytes        float64 // total size of the seen keys that are huge
	unsupportedBytes float64 // the part of the bytes field that Duva cannot store
}

// scale returns the number of keys that each seen key represents. That includes keys that disappeared before the survey
// reached them, because the source's reported memory includes them too.
func (d *Database) scale() float64 { return max(1, float64(d.keys)/float64(max(d.seen, 1))) }

// Info holds the fields of an INFO reply. A loaded module appears as the field "module NAME".
type Info map[string]string

// ParseInfo parses an INFO reply, ignoring lines that it does not understand.
func ParseInfo(text string) Info {
	info := Info{}
	for line := range strings.Lines(text) {
		name, value, ok := strings.Cut(strings.TrimSpace(line), ":")
		if name == "module" {
			name += " " + parsePairs(value)["name"]
		}
		if ok {
			info[name] = value
		}
	}
	return info
}

// parsePairs parses a value such as keys=7,expires=0.
func parsePairs(text string) Info {
	pairs := Info{}
	for pair := range strings.SplitSeq(text, ",") {
		name, value, _ := strings.Cut(pair, "=")
		pairs[name] = value
	}
	return pairs
}

// number returns a field's value, or 0 if it is missing or not a non-negative integer.
func (i Info) number(name string) int64 {
	n, _ := strconv.ParseUint(i[name], 10, 56)
	return int64(n)
}

// Clustered reports whether the server may have only some of the slots.
func (i Info) Clustered() bool { return i["cluster_enabled"] == "1" }

// Replica reports whether the server follows a master.
func (i Info) Replica() bool { return i["role"] == "slave" }

// LinkDown reports whether the server is a replica that cannot reach its master.
func (i Info) LinkDown() bool { return i["master_link_status"] == "down" }

// Duva reports whether the server is running Duva.
func (i Info) Duva() bool { return i["duva_version"] != "" }

// valkey is Valkey's product name in the report.
const valkey = "Valkey"

func (i Info) product() string {
	switch {
	case i.Duva():
		return "This server"
	case i["valkey_version"] != "":
		return valkey
	}
	return "Redis"
}

// overheadFields lists the parts of used_memory that belong to no key.
var overheadFields = []string{"used_memory_startup", "used_memory_scripts", "mem_clients_normal", "mem_clients_slaves",
	"mem_replication_backlog", "mem_aof_buffer", "mem_cluster_links", "compression_dictionary_bytes"}

// AddNode adds a server, and returns its databases.
func (s *Source) AddNode(info Info) []*Database {
	s.nodes++
	s.product = info.product()
	s.used += info.number("used_memory")
	s.overhead += info.number("used_memory") - info.keyBytes()
	if limit := info.number("maxmemory"); limit > 0 && (s.nodes == 1 || s.limit > 0) {
		s.limit += limit
	} else {
		s.limit = 0 // if any shard has no limit, neither does the cluster
	}
	s.indexes.bytes += info.indexBytes()
	s.search = s.search || info.number("search_number_of_indexes") > 0
	s.peak += info.number("used_memory_peak")
	s.hasReplicas = s.hasReplicas || info.Replica() || info.number("connected_slaves") > 0 || info["replicated"] == "1"
	s.linkDown = s.linkDown || info.LinkDown()
	s.cluster = info.Clustered()
	s.replica = s.replica || info.Replica()
	s.appendOnly = s.appendOnly || info["aof_enabled"] == "1"
	if policy := info["maxmemory_policy"]; policy != "noeviction" {
		s.policy = policy
	}
	first := len(s.Databases)
	for _, name := range slices.Sorted(maps.Keys(info)) {
		s.addField(name, info[name])
	}
	added := s.Databases[first:]
	tables := info.tableBytes(added)
	s.tables += tables
	if holdsOtherShards := info.Duva() && info.Clustered(); !holdsOtherShards {
		s.data += max(0, info.keyBytes()-tables-info.indexBytes())
	}
	return added
}

func (s *Source) addField(name, value string) {
	pairs := parsePairs(value)
	if command, ok := strings.CutPrefix(strings.ToLower(name), "cmdstat_"); ok && pairs.number("calls") > 0 {
		s.commands = append(s.commands, command)
		s.search = s.search || strings.HasPrefix(command, "ft.")
	}
	if module, ok := strings.CutPrefix(name, "module "); ok {
		s.modules = append(s.modules, module)
	}
	if _, histogram, ok := strings.Cut(name, "_distrib_"); ok {
		s.addBins(histogram, pairs)
	}
	number, err := strconv.ParseUint(strings.TrimPrefix(name, "db"), 10, 31)
	if keys := pairs.number("keys"); err == nil && keys > 0 {
		s.Databases = append(s.Databases, &Database{Number: int(number), keys: keys, expiring: pairs.number("expires")})
	}
}

// keyBytes returns the memory of the keys, including their tables. used_memory_dataset is no use here, because each
// Redis version excludes different parts of a key from it.
func (i Info) keyBytes() int64 {
	bytes := i.number("used_memory")
	for _, name := range overheadFields {
		bytes -= i.number(name)
	}
	return bytes
}

// tableBytes estimates the memory of the server's key and TTL tables that MEMORY USAGE does not count.
func (i Info) tableBytes(databases []*Database) (bytes int64) {
	const pointer, chain, entry = 8, 4, 24
	table := func(keys int64) int64 { return pointer<<bits.Len64(uint64(max(keys, 1)-1)) + chain*keys }
	major, _, _ := strings.Cut(i["redis_version"], ".")
	ttlsHaveEntries := i.product() == "Redis" && len(major) == 1 && major < "8"
	for _, db := range databases {
		bytes += table(db.keys) + table(db.expiring)
		if ttlsHaveEntries {
			bytes += entry * db.expiring
		}
	}
	return bytes
}

// bin is one bucket of a histogram in INFO keysizes, which Redis 8 provides.
type bin struct {
	kind     string // as returned by TYPE
	minBytes int64  // minimum size of each key
	keys     int64
}

// histograms maps each histogram to its type, and to the minimum memory per byte or element of a large value.
var histograms = map[string]bin{
	"strings_sizes": {kind: "string", minBytes: 1},
	"lists_items":   {kind: "list", minBytes: 2},
	"sets_items":    {kind: "set", minBytes: 16},
	"hashes_items":  {kind: "hash", minBytes: 16},
	"zsets_items":   {kind: "zset", minBytes: 32},
}

// addBins adds a histogram such as 16=900,2K=3.
func (s *Source) addBins(histogram string, counts Info) {
	const units = "KMG"
	unit, known := histograms[histogram]
	for label := range counts {
		length, err := strconv.ParseUint(strings.TrimRight(label, units), 10, 16)
		if known && err == nil {
			length <<= 10 * (1 + strings.IndexByte(units, label[len(label)-1]))
			s.bins = append(s.bins, bin{unit.kind, unit.minBytes * int64(length), counts.number(label)})
		}
	}
}

// Keys returns the number of keys in all databases.
func (s *Source) Keys() (n int64) {
	for _, db := range s.Databases {
		n += db.keys
	}
	return n
}

// Merge combines the databases that have the same number, for a cluster in which every node shows all keys.
func (s *Source) Merge() {
	first := map[int]*Database{}
	s.Databases = slices.DeleteFunc(s.Databases, func(db *Database) bool {
		into, later := first[db.Number]
		if later {
			into.keys += db.keys
			into.expiring += db.expiring
		} else {
			first[db.Number] = db
		}
		return later
	})
}

// HasKeysizes reports whether INFO has the keysizes histograms, which count the large values.
func (s *Source) HasKeysizes() bool { return len(s.bins) > 0 }
