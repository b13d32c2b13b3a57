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
	Touched       bool // reads change the idle times of keys
	Password, TLS bool // the connection has needed these
	Settings      Info // from CONFIG GET, if the server allows that

	product string
	nodes   int   // 0: it is a file
	used    int64 // 0: unknown
	tables  int64 // the part of used in hash tables
	data    int64 // the part of used that MEMORY USAGE should find; 0: unknown
	beside  int64 // the part of used that belongs to no key
	limit   int64 // maxmemory; 0: none
	peak    int64 // of used

	linkDown    bool // a replica has lost its master
	hasReplicas bool
	aofBase     bool // the file is only the first part of an append-only file

	policy                               string // "": it evicts nothing
	cluster, replica, appendOnly, search bool

	commands, modules []string
	bins              []bin
}

// Database is one database of one node.
type Database struct {
	Number   int
	Complete bool // the survey has seen all keys

	keys, expiring int64 // according to the source
	seen           int64 // by the survey

	// The sum of the sizes of the seen keys that are not huge, and the sum of their squares.
	bytes, squares float64
	hugeBytes      float64 // of the other seen keys
	lackedBytes    float64 // the part of bytes in types that Duva lacks
}

// scale returns the number of keys for which each seen one stands. That includes the keys that have vanished before the
// survey reached them, because the source's figure for its memory does.
func (d *Database) scale() float64 { return max(1, float64(d.keys)/float64(max(d.seen, 1))) }

// Info has the fields of a reply to INFO. A loaded module is a field "module NAME".
type Info map[string]string

// ParseInfo ignores the lines that it does not understand.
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

// number returns 0 for a field that is missing or no count.
func (i Info) number(name string) int64 {
	n, _ := strconv.ParseUint(i[name], 10, 56)
	return int64(n)
}

// Clustered reports whether the server may have only some of the slots.
func (i Info) Clustered() bool { return i["cluster_enabled"] == "1" }

// Replica reports whether the server follows a master.
func (i Info) Replica() bool { return i["role"] == "slave" }

// LinkDown reports whether the server is a replica that does not reach its master.
func (i Info) LinkDown() bool { return i["master_link_status"] == "down" }

// Duva reports whether the server is a Duva.
func (i Info) Duva() bool { return i["duva_version"] != "" }

// valkey is the name of that product in the report.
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

// besideKeys lists the parts of used_memory that belong to no key.
var besideKeys = []string{"used_memory_startup", "used_memory_scripts", "mem_clients_normal", "mem_clients_slaves",
	"mem_replication_backlog", "mem_aof_buffer", "mem_cluster_links", "compression_dictionary_bytes"}

// AddNode adds a server, and returns its databases.
func (s *Source) AddNode(info Info) []*Database {
	s.nodes++
	s.product = info.product()
	s.used += info.number("used_memory")
	s.beside += info.number("used_memory") - info.keyBytes()
	if limit := info.number("maxmemory"); limit > 0 && (s.nodes == 1 || s.limit > 0) {
		s.limit += limit
	} else {
		s.limit = 0 // one shard without a limit leaves the cluster without one
	}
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
		s.data += max(0, info.keyBytes()-tables)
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

// keyBytes returns the memory of the keys with their tables. used_memory_dataset is of no use for that, because each
// version subtracts other parts of a key from it.
func (i Info) keyBytes() int64 {
	bytes := i.number("used_memory")
	for _, name := range besideKeys {
		bytes -= i.number(name)
	}
	return bytes
}

// tableBytes returns about the memory of the server's tables of keys and TTLs, as far as MEMORY USAGE leaves it out.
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

// bin is a part of a histogram in INFO keysizes, which Redis 8 has.
type bin struct {
	kind       string // as TYPE names it
	leastBytes int64  // of each key
	keys       int64
}

// histograms has the type of each histogram, and the least memory for a byte or an element of a large value.
var histograms = map[string]bin{
	"strings_sizes": {kind: "string", leastBytes: 1},
	"lists_items":   {kind: "list", leastBytes: 2},
	"sets_items":    {kind: "set", leastBytes: 16},
	"hashes_items":  {kind: "hash", leastBytes: 16},
	"zsets_items":   {kind: "zset", leastBytes: 32},
}

// addBins adds a histogram such as 16=900,2K=3.
func (s *Source) addBins(histogram string, counts Info) {
	const units = "KMG"
	unit, known := histograms[histogram]
	for label := range counts {
		length, err := strconv.ParseUint(strings.TrimRight(label, units), 10, 16)
		if known && err == nil {
			length <<= 10 * (1 + strings.IndexByte(units, label[len(label)-1]))
			s.bins = append(s.bins, bin{unit.kind, unit.leastBytes * int64(length), counts.number(label)})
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

// Merge adds the keys of each database to the first one with its number, for a cluster whose nodes each show all keys.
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

// HasKeysizes reports whether INFO says how many long values there are.
func (s *Source) HasKeysizes() bool { return len(s.bins) > 0 }
