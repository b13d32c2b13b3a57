package config

import (
	"math"
	"strings"
)

// Kind says how to parse and show the value of a setting.
type Kind string

// The kinds of values. Seconds and Millis are named after the unit of a number without a suffix, which
// CONFIG GET also uses. Both accept 1500ms, 30s, 10m and 2h, too.
const (
	Number  Kind = "number"
	Octal   Kind = "octal number"         // permissions of a file, at most three digits
	Memory  Kind = "memory"               // bytes; also accepts the suffixes k (1000), kb (1024), m, mb, g, gb
	Part    Kind = "memory or percentage" // like Memory, or a percentage, which is stored as a negative number
	Share   Kind = "memory or share"      // like Part; a percentage refers to the memory of the machine or container: see LimitMemory
	Seconds Kind = "seconds"
	Millis  Kind = "milliseconds"
	YesNo   Kind = "yes|no" // flags, file and environment also take true and false
	Choice  Kind = "choice"
	Level   Kind = "level" // of the log
	Text    Kind = "text"
	Name    Kind = "file name"      // without a directory
	Hosts   Kind = "addresses"      // one or more, separated by blanks
	Targets Kind = "host:port list" // one or more host:port[@cluster-port], separated by commas or blanks; also accepts "host port"
	Points  Kind = "save points"    // pairs: seconds changes
	Output  Kind = "output limits"  // groups of class, hard limit, soft limit, seconds; other classes stay unchanged
	Percent Kind = "percentiles"
	Tongues Kind = "list of TLS versions"
	Ciphers Kind = "list of ciphers" // separated by ':'
	Lines   Kind = "origins"         // see parseOrigin; the lines of a file add up
	Users   Kind = "users"           // see parseUsers; the lines of all sources add up
	Letters Kind = "event letters"   // see Events
	Secret  Kind = "hidden text"     // like Text, but never shown in faults or the log
	Path    Kind = "path"            // not empty
	Address Kind = "name or address" // may be empty
	Label   Kind = "short text"      // at most maxLabel bytes, without control characters; may be empty

	fraction Kind = "number between 0 and 1"
)

// Setting is one row of the table.
type Setting struct {
	Name    string
	Aliases []string // further names, accepted wherever Name is
	Group   string   // heading in usage and the manual
	Kind    Kind
	Default string
	Min     int64 // range of Number, Memory (bytes), Seconds and Millis (in the unit of the kind)
	Max     int64
	Values  []string          // for Choice and Level, in the order of the error text
	Also    map[string]string // maps other accepted words to one of Values
	Runtime bool              // CONFIG SET may change it
	OnlyTo  string            // the only value to which CONFIG SET may change it; "": any
	Refusal string            // error of CONFIG SET if it may not; "" stands for Redis's "can't set immutable config"
	Effect  string            // one sentence, no full stop
	Later   string            // why another value than the default is skipped with a warning; "" if the setting works

	restates bool              // CONFIG SET accepts the present value, although it cannot change it
	field    func(*Config) any // pointer to the field: *int, *int64, *bool, *string, *time.Duration, ...
	nodes    agreement         // whether the nodes of a cluster need the same value; each row must state it

	// skippable makes a bad value a warning at the start. Earlier releases skipped the setting, so servers may run
	// with any value.
	skippable bool
}

const (
	laterTLS = "Go's TLS library decides"

	// Redis protects these two settings, because attackers used them to write files.
	protectedConfig = "can't set protected config"
)

// Settings is the only list of settings. Flags, files, the environment, CONFIG GET and SET, the usage text
// and the manual use it. It never changes at run time.
var Settings = []Setting{
	{Name: "bind", Aliases: []string{"host"}, Group: "Network", Kind: Hosts, Default: "127.0.0.1", Runtime: true,
		Effect: "addresses to listen on: names, IP addresses, `*` (all of IPv4) or `::*` (all of IPv6); `-` before an address makes it optional",
		field:  func(c *Config) any { return &c.Bind }, nodes: perNode},
	{Name: "port", Group: "Network", Kind: Number, Default: "6379", Runtime: true, Min: 0, Max: 65535,
		Effect: "client port; 0 takes a free port, or means none beside tls-port or (except in a cluster) unixsocket",
		field:  func(c *Config) any { return &c.Port }, nodes: perNode},
	{Name: "unixsocket", Group: "Network", Kind: Text, Default: "",
		Effect: "path of a Unix socket to listen on as well; `\"\"` means none; the socket of a dead server is replaced",
		field:  func(c *Config) any { return &c.UnixSocket }, nodes: perNode},
	{Name: "unixsocketperm", Group: "Network", Kind: Octal, Default: "0", Min: 0, Max: 0o777,
		Effect: "permissions of the Unix socket; 0 leaves them to the umask",
		field:  func(c *Config) any { return &c.UnixSocketPerm }, nodes: perNode},
	{Name: "unixsocketgroup", Group: "Network", Kind: Text, Default: "",
		Effect: "name of the group of the Unix socket; `\"\"` means that of the process",
		field:  func(c *Config) any { return &c.UnixSocketGroup }, nodes: perNode},
	{Name: "tcp-backlog", Group: "Network", Kind: Number, Default: "4096", Min: 1, Max: math.MaxInt32,
		Effect: "connections that may wait to be accepted; Linux allows at most its somaxconn",
		field:  func(c *Config) any { return &c.TCPBacklog }, nodes: perNode},
	{Name: "tcp-keepalive", Group: "Network", Kind: Seconds, Default: "300", Min: 0, Max: math.MaxInt32, Runtime: true,
		Effect: "interval of TCP keepalive probes on idle connections; 0 turns them off; applies to new connections",
		field:  func(c *Config) any { return &c.TCPKeepalive }, nodes: perNode},
	{Name: "timeout", Group: "Network", Kind: Seconds, Default: "0", Min: 0, Max: math.MaxInt32, Runtime: true,
		Effect: "close a connection that sends nothing for this long; 0 means never",
		field:  func(c *Config) any { return &c.Timeout }, nodes: perNode},
	{Name: "http-port", Group: "Network", Kind: Number, Default: "0", Min: 0, Max: 65535,
		Effect: "port for operators, with the console, `/metrics` for Prometheus, `/healthz` and `/readyz`; 0 means none",
		field:  func(c *Config) any { return &c.HTTPPort }, nodes: perNode},
	{Name: "http-bind", Group: "Network", Kind: Hosts, Default: "127.0.0.1",
		Effect: "addresses for http-port, written like those of bind; `/metrics`, `/healthz` and `/readyz` ask for no password",
		field:  func(c *Config) any { return &c.HTTPBind }, nodes: perNode},
	{Name: "http-tls", Group: "Network", Kind: YesNo, Default: "no",
		Effect: "use TLS for http-port, with the certificate of tls-cert-file; browsers need no certificate of their own",
		field:  func(c *Config) any { return &c.HTTPTLS }, nodes: perNode},
	{Name: "http-console", Group: "Network", Kind: Choice, Default: "yes", Runtime: true,
		Values: []string{"yes", "readonly", "no"},
		Effect: "serve the console, a page for operators, at `/` of http-port; it asks for the password of the clients; with readonly it changes nothing; no also removes `/api`, with backup and restore",
		field:  func(c *Config) any { return &c.HTTPConsole }, nodes: perNode},
	{Name: "http-pprof", Group: "Network", Kind: YesNo, Default: "no", Runtime: true,
		Effect: "serve Go profiles at `/debug/pprof/` of http-port",
		field:  func(c *Config) any { return &c.HTTPPprof }, nodes: perNode},

	{Name: "maxclients", Group: "Clients", Kind: Number, Default: "0", Min: 0, Max: math.MaxUint32, Runtime: true,
		Effect: "largest number of connections; 0 means as many as the limit of open files allows; at the limit, clients that have not given the password are disconnected first",
		field:  func(c *Config) any { return &c.MaxClients }, nodes: perNode},
	{Name: "databases", Group: "Clients", Kind: Number, Default: "16", Min: 1, Max: 16384,
		Effect: "number of databases; all nodes of a cluster need the same number, and it cannot change later",
		field:  func(c *Config) any { return &c.Databases }, nodes: enforced},
	{Name: "client-query-buffer-limit", Group: "Clients", Kind: Memory, Default: "1gb", Min: 1 << 20, Max: math.MaxInt64, Runtime: true,
		Effect: "close a connection whose unfinished command grows beyond this, or that sends more than this before it reads its replies",
		field:  func(c *Config) any { return &c.QueryBufferLimit }, nodes: perNode},
	{Name: "proto-max-bulk-len", Group: "Clients", Kind: Memory, Default: "512mb", Min: 1 << 20, Max: math.MaxInt64, Runtime: true,
		Effect: "longest argument of a command",
		field:  func(c *Config) any { return &c.MaxBulkLen }, nodes: perNode},
	{Name: "repl-backlog-size", Group: "Clients", Kind: Memory, Default: "64mb", Max: math.MaxInt64, Runtime: true,
		Effect: "bytes of writes that stay for a Redis replica that reconnects; they do not count for maxmemory",
		field:  func(c *Config) any { return &c.ReplBacklogSize }, nodes: perNode},
	{Name: "repl-backlog-ttl", Group: "Clients", Kind: Number, Default: "3600", Max: math.MaxInt32, Runtime: true,
		Effect: "seconds without such a replica after which the backlog is freed; 0 means never",
		field:  func(c *Config) any { return &c.ReplBacklogTTL }, nodes: perNode},
	{Name: minReplicas, Aliases: []string{"min-slaves-to-write"}, Group: "Clients", Kind: Number, Default: "0",
		Max: math.MaxInt32, Runtime: true,
		Effect: "10 or more refuses all writes, for a migration; otherwise it must be 0 standalone, and less " +
			"than half of replication-factor in a cluster",
		field: func(c *Config) any { return &c.MinReplicas }, nodes: compared},
	{Name: "client-write-timeout", Group: "Clients", Kind: Millis, Default: "60s", Min: 1, Max: 86_400_000, Runtime: true,
		Effect: "close a connection that does not take its replies for this long",
		field:  func(c *Config) any { return &c.ClientWriteTimeout }, nodes: perNode},
	{Name: "client-output-buffer-limit", Group: "Clients", Kind: Output, Default: "normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60", Runtime: true,
		Effect: "close a connection whose unread messages (pub/sub, MONITOR, invalidations) exceed the hard limit, or the soft limit for that many seconds; " +
			"0 means no limit, but 64 MB as the hard limit of normal; clients with subscriptions belong to pubsub, all others to normal; " +
			"the hard limit of normal also limits the memory for the reply to one command (0 means 1 GB): a longer reply is replaced by an error",
		field: func(c *Config) any { return &c.OutputLimits }, nodes: perNode},

	{Name: "threads", Aliases: []string{"io-threads"}, Group: "Keyspace", Kind: Number, Default: "0", Min: 0, Max: 1024,
		Effect: "threads that serve clients, at most one per core; 0 means one per core, but a cluster node uses " +
			"a single one while that is enough; use fewer if the clients run on the same cores",
		field: func(c *Config) any { return &c.Threads }, nodes: perNode},
	{Name: "shards", Group: "Keyspace", Kind: Number, Default: "12", Min: 1, Max: maxShards,
		Effect: "number of parts of the key space; a cluster begins with this number, and has more after splits; " +
			"the default of a standalone server is 16, or two for each core if that is more, " +
			"up to four for each MB of maxmemory",
		field: func(c *Config) any { return &c.Shards }, nodes: enforced},
	{Name: "hz", Group: "Keyspace", Kind: Number, Default: "10", Min: 1, Max: 500, Runtime: true,
		Effect: "sweeps for expired keys per second; an expired key is deleted at the next sweep",
		field:  func(c *Config) any { return &c.Hz }, nodes: perNode},
	{Name: "maxmemory", Group: "Keyspace", Kind: Share, Default: "0", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "limit for the memory of keys, values and clients; 75% means this part of the memory that the container or else the machine has; 0 means no limit",
		field:  func(c *Config) any { return &c.MaxMemory }, nodes: perNode},
	{Name: "maxmemory-policy", Group: "Keyspace", Kind: Choice, Default: "noeviction", Runtime: true,
		Values: []string{"volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl", "volatile-lrm",
			"allkeys-lru", "allkeys-lfu", "allkeys-random", "allkeys-lrm", "noeviction",
			"volatile-lhd", "allkeys-lhd"}, // these come last, so that the error of CONFIG SET begins as in Redis
		Effect: "which keys are evicted at maxmemory: those with the fewest expected hits for their size (lhd), " +
			"the least recently used (lru), the least frequently used (lfu), " +
			"the least recently modified (lrm), random ones, or those that expire soonest (ttl), " +
			"among all keys or only those with a time to live (volatile); " +
			"noeviction refuses commands that need memory",
		field: func(c *Config) any { return &c.MaxMemoryPolicy }, nodes: shared},
	{Name: "maxmemory-clients", Group: "Keyspace", Kind: Part, Default: "0", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "limit for the memory of all clients together, in bytes or as a percentage of maxmemory; the largest clients are disconnected first; 0 means no limit, and the lowest limit is 128kb",
		field:  func(c *Config) any { return &c.MaxMemoryClients }, nodes: perNode},
	{Name: "maxmemory-samples", Group: "Keyspace", Kind: Number, Default: "5", Min: 1, Max: math.MaxInt32, Runtime: true,
		Effect: "samples of up to 8 keys for each key that is evicted, at most 64; more samples find better candidates and take longer",
		field:  func(c *Config) any { return &c.MaxMemorySamples }, nodes: shared},
	{Name: "compression", Group: "Keyspace", Kind: YesNo, Default: "no", Runtime: true,
		Effect: "compress strings, JSON documents, hashes with few fields and long lists in memory",
		field:  func(c *Config) any { return &c.Compression }, nodes: shared},
	{Name: "lfu-log-factor", Group: "Keyspace", Kind: Number, Default: "10", Min: 0, Max: math.MaxInt32, Runtime: true,
		Effect: "with an lfu policy: how much slower a key's usage counter grows the higher it is",
		field:  func(c *Config) any { return &c.LFULogFactor }, nodes: shared},
	{Name: "lfu-decay-time", Group: "Keyspace", Kind: Number, Default: "1", Min: 0, Max: math.MaxInt32, Runtime: true,
		Effect: "with an lfu policy: minutes without use after which a key's counter drops by one; 0 means never",
		field:  func(c *Config) any { return &c.LFUDecayTime }, nodes: shared},
	{Name: "hash-max-listpack-entries", Aliases: []string{"hash-max-ziplist-entries"}, Group: "Keyspace", Kind: Number, Default: "512", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "the most fields of a hash for which `OBJECT ENCODING` returns listpack; it has no other effect",
		field:  func(c *Config) any { return &c.HashEntries }, nodes: shared},
	{Name: "hash-max-listpack-value", Aliases: []string{"hash-max-ziplist-value"}, Group: "Keyspace", Kind: Memory, Default: "64", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "the longest field or value of such a hash",
		field:  func(c *Config) any { return &c.HashValue }, nodes: shared},
	{Name: "set-max-intset-entries", Group: "Keyspace", Kind: Number, Default: "512", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "the most members of a set of integers for which `OBJECT ENCODING` returns intset; it has no other effect",
		field:  func(c *Config) any { return &c.SetIntegers }, nodes: shared},
	{Name: "set-max-listpack-entries", Group: "Keyspace", Kind: Number, Default: "128", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "the most members of another set for which `OBJECT ENCODING` returns listpack; it has no other effect",
		field:  func(c *Config) any { return &c.SetEntries }, nodes: shared},
	{Name: "set-max-listpack-value", Group: "Keyspace", Kind: Memory, Default: "64", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "the longest member of such a set",
		field:  func(c *Config) any { return &c.SetValue }, nodes: shared},
	{Name: "zset-max-listpack-entries", Aliases: []string{"zset-max-ziplist-entries"}, Group: "Keyspace", Kind: Number, Default: "128", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "the most members of a sorted set for which `OBJECT ENCODING` returns listpack; it has no other effect",
		field:  func(c *Config) any { return &c.SortedSetEntries }, nodes: shared},
	{Name: "zset-max-listpack-value", Aliases: []string{"zset-max-ziplist-value"}, Group: "Keyspace", Kind: Memory, Default: "64", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "the longest member of such a sorted set",
		field:  func(c *Config) any { return &c.SortedSetValue }, nodes: shared},
	{Name: "hll-sparse-max-bytes", Group: "Keyspace", Kind: Memory, Default: "3000", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "the longest HyperLogLog in the sparse encoding; a server with a log, or in a cluster, always uses 3000",
		field:  func(c *Config) any { return &c.SketchBytes }, nodes: perNode},

	{Name: "stream-node-max-entries", Group: "Keyspace", Kind: Number, Default: "100", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "the most entries in a node of a stream, which also has at most 4 KB; trimming with `~` removes whole nodes; 0 means no limit; in a sharded cluster the value of the key's leader counts",
		field:  func(c *Config) any { return &c.StreamNodeEntries }, nodes: shared},
	{Name: "stream-idmp-duration", Group: "Keyspace", Kind: Number, Default: "100", Min: 1, Max: 86400, Runtime: true,
		Effect: "the seconds for which a new stream remembers a message of `XADD IDMP`; `XCFGSET` changes them for an existing stream; in a sharded cluster the value of the key's leader counts",
		field:  func(c *Config) any { return &c.StreamIDMPDuration }, nodes: shared},
	{Name: "stream-idmp-maxsize", Group: "Keyspace", Kind: Number, Default: "100", Min: 1, Max: 10000, Runtime: true,
		Effect: "the most messages of `XADD IDMP` that a new stream remembers for each producer; `XCFGSET` changes it for an existing stream; in a sharded cluster the value of the key's leader counts",
		field:  func(c *Config) any { return &c.StreamIDMPMaxSize }, nodes: shared},
	{Name: "bf-error-rate", Group: "Keyspace", Kind: fraction, Default: "0.01", Runtime: true,
		Effect: "error rate of a Bloom filter that is created without one; a cluster needs level 6",
		field:  func(c *Config) any { return &c.BloomErrorRate }, skippable: true, nodes: shared},
	{Name: "bf-initial-size", Group: "Keyspace", Kind: Number, Default: "100", Min: 1, Max: 1 << 30, Runtime: true,
		Effect: "capacity of a Bloom filter that is created without one; a cluster needs level 6",
		field:  func(c *Config) any { return &c.BloomCapacity }, skippable: true, nodes: shared},
	{Name: "search-default-dialect", Group: "Keyspace", Kind: Number, Default: "1", Min: 1, Max: 4, Runtime: true,
		Effect: "dialect of FT.SEARCH and FT.AGGREGATE without the option DIALECT",
		field:  func(c *Config) any { return &c.SearchDialect }, skippable: true, nodes: shared},

	{Name: "origin", Group: "Keyspace", Kind: Lines, Default: "",
		Refusal: "the server reads these lines only when it starts: restart it with the new ones, and in a cluster one node after the other",
		Effect:  "pattern, URL and options: load missing keys that fit the pattern from a database or web service; may be repeated, and the first line whose pattern fits counts",
		field:   func(c *Config) any { return &c.Origins }, nodes: compared},

	{Name: "dir", Group: "Files", Kind: Path, Default: ".", Refusal: protectedConfig,
		Effect: "working directory, for all files with relative names",
		field:  func(c *Config) any { return &c.Dir }, nodes: perNode},
	{Name: "dbfilename", Group: "Files", Kind: Name, Default: "dump.rdb", Refusal: protectedConfig,
		Effect: "name of the RDB file in dir; the server loads it at start",
		field:  func(c *Config) any { return &c.DBFilename }, nodes: perNode},
	{Name: "aof-load-truncated", Group: "Files", Kind: YesNo, Default: "yes", Runtime: true,
		Effect: "take over an append-only file of Redis whose last write is incomplete; with no, the start fails",
		field:  func(c *Config) any { return &c.AOFLoadTruncated }, nodes: perNode},
	{Name: "save", Group: "Files", Kind: Points, Default: "3600 1 300 100 60 10000", Runtime: true,
		Effect: "pairs of seconds and changes: save an RDB file when this many seconds have passed since the last one and there were this many changes; if there is any pair, an orderly stop writes one too; `\"\"` means no automatic saves",
		field:  func(c *Config) any { return &c.Save }, nodes: perNode},
	{Name: "stop-writes-on-bgsave-error", Group: "Files", Kind: YesNo, Default: "yes", Runtime: true,
		Effect: "after a failed save, refuse writes until a save succeeds, if there are save points",
		field:  func(c *Config) any { return &c.StopWrites }, nodes: perNode},
	{Name: "rdbcompression", Group: "Files", Kind: YesNo, Default: "yes", Runtime: true,
		Effect: "compress strings of more than 20 bytes in RDB files, and up to 4 MiB in backups",
		field:  func(c *Config) any { return &c.RDBCompression }, nodes: perNode},
	{Name: "rdbchecksum", Group: "Files", Kind: YesNo, Default: "yes",
		Effect: "add a checksum to RDB files; loading always verifies an existing one",
		field:  func(c *Config) any { return &c.RDBChecksum }, nodes: perNode},
	{Name: "dump-format", Group: "Files", Kind: Choice, Default: FormatRedis, Runtime: true,
		Values: []string{FormatRedis, FormatValkey},
		Effect: "whether RDB files, backups and DUMP store the TTLs of hash fields in the format of Redis or of " +
			"Valkey; both can load data without such TTLs",
		field: func(c *Config) any { return &c.DumpFormat }, nodes: perNode},
	{Name: "skip-unknown-types", Group: "Files", Kind: YesNo, Default: "no", Runtime: true,
		Effect: "a start, an import or a restore leaves out values that Duva cannot hold, such as arrays, and logs " +
			"each key; otherwise it fails",
		field: func(c *Config) any { return &c.SkipUnknownTypes }, skippable: true, nodes: perNode},
	{Name: "key-load-delay", Group: "Files", Kind: Number, Default: "0", Min: math.MinInt32, Max: math.MaxInt32, Runtime: true,
		Effect: "for tests of clients: microseconds of delay for each key while an RDB file is loaded; -n means 1 microsecond for n keys",
		field:  func(c *Config) any { return &c.KeyLoadDelay }, nodes: perNode},
	{Name: "appendonly", Aliases: []string{"append-only"}, Group: "Files", Kind: YesNo, Default: "no", Runtime: true,
		Effect: "write every change to a log on disk, which the server reads at start; the default is yes in a directory that has such a log, and in a cluster",
		field:  func(c *Config) any { return &c.AppendOnly }, nodes: perNode},
	{Name: "appenddirname", Group: "Files", Kind: Name, Default: "appendonlydir",
		Effect: "directory in dir with the append-only files of Redis, which the first start in its directory takes over",
		field:  func(c *Config) any { return &c.AppendDirName }, nodes: perNode},
	{Name: "appendfilename", Group: "Files", Kind: Name, Default: "appendonly.aof",
		Effect: "name of the append-only files of Redis",
		field:  func(c *Config) any { return &c.AppendFileName }, nodes: perNode},
	{Name: "fsync", Aliases: []string{"appendfsync"}, Group: "Files", Kind: Choice, Default: "everysec", Runtime: true,
		Values: []string{"everysec", "always", "no"},
		Effect: "when the log is synced to the disk: before each reply (always, the default in a cluster), once a second, or whenever the system does it (no)",
		field:  func(c *Config) any { return &c.Fsync }, nodes: compared},
	{Name: "maxdisk", Group: "Files", Kind: Memory, Default: "0", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "limit for the files of the log and its snapshots, which then behave as on a disk of this size; 0 means that only the free space limits them",
		field:  func(c *Config) any { return &c.MaxDisk }, nodes: perNode},

	{Name: "backup-to", Group: "Backups", Kind: Text, Default: "",
		Effect: "where to keep scheduled backups: a directory, which all nodes must share, or `s3://bucket/prefix`; " +
			"`\"\"` means none",
		field: func(c *Config) any { return &c.Backup.To }, nodes: compared},
	{Name: "backup-every", Group: "Backups", Kind: Seconds, Default: "3600", Min: 1, Max: math.MaxInt32,
		Effect: "time between two backups",
		field:  func(c *Config) any { return &c.Backup.Every }, nodes: compared},
	{Name: "backup-keep", Group: "Backups", Kind: Number, Default: "24", Min: 1, Max: 10000,
		Effect: "number of newest backups to keep",
		field:  func(c *Config) any { return &c.Backup.Keep }, nodes: compared},
	{Name: "backup-keep-days", Group: "Backups", Kind: Number, Default: "7", Min: 0, Max: 10000,
		Effect: "also keep the last backup of so many earlier days",
		field:  func(c *Config) any { return &c.Backup.KeepDays }, nodes: compared},
	{Name: "restore-from", Group: "Backups", Kind: Text, Default: "",
		Effect: "a new server or cluster starts from the newest backup here; " +
			"written like backup-to, or with the name of an RDB file",
		field: func(c *Config) any { return &c.Backup.RestoreFrom }, nodes: perNode},
	{Name: "s3-endpoint", Group: "Backups", Kind: Text, Default: "",
		Effect: "URL of the S3 service, which a bucket needs; `{bucket}` in its host selects virtual-hosted addresses",
		field:  func(c *Config) any { return &c.S3.Endpoint }, nodes: perNode},
	{Name: "s3-region", Group: "Backups", Kind: Text, Default: "us-east-1",
		Effect: "region of the bucket",
		field:  func(c *Config) any { return &c.S3.Region }, nodes: perNode},
	{Name: "s3-credentials-file", Group: "Backups", Kind: Text, Default: "",
		Effect: "file with the key for S3, as for the AWS CLI; " +
			"without one, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY apply",
		field: func(c *Config) any { return &c.S3.CredentialsFile }, nodes: perNode},
	{Name: "s3-ca-cert-file", Group: "Backups", Kind: Text, Default: "",
		Effect: "CAs for the certificate of s3-endpoint; `\"\"` means those of the system",
		field:  func(c *Config) any { return &c.S3.CACertFile }, nodes: perNode},

	{Name: "loglevel", Group: "Process", Kind: Level, Default: "info", Runtime: true,
		Values: []string{"debug", "info", "warn", "error"},
		Also:   map[string]string{"verbose": "debug", "notice": "info", "warning": "warn", "nothing": "error"},
		Effect: "least important level to log; the names of Redis work too: verbose, notice, warning, and nothing, which means error",
		field:  func(c *Config) any { return &c.LogLevel }, nodes: perNode},
	{Name: "log-format", Group: "Process", Kind: Choice, Default: "text", Values: []string{"text", "json"},
		Also:   map[string]string{"legacy": "text", "logfmt": "text"},
		Effect: "format of log lines; Valkey's legacy and logfmt mean text",
		field:  func(c *Config) any { return &c.LogFormat }, nodes: perNode},
	{Name: "logfile", Group: "Process", Kind: Text, Default: "",
		Effect: "file to append the log to; `\"\"` means standard output",
		field:  func(c *Config) any { return &c.LogFile }, nodes: perNode},
	{Name: "hide-user-data-from-log", Group: "Process", Kind: YesNo, Default: "no", restates: true,
		Effect: "keep keys, commands, user names and quoted text out of the log",
		field:  func(c *Config) any { return &c.HideUserData }, nodes: perNode},
	{Name: "shutdown-on-sigint", Group: "Process", Kind: Choice, Default: "default", Runtime: true,
		Values: []string{"default", "save", "nosave"},
		Effect: "whether SIGINT writes an RDB file first; default does if there are save points",
		field:  func(c *Config) any { return &c.ShutdownOnSigint }, nodes: perNode},
	{Name: "shutdown-on-sigterm", Group: "Process", Kind: Choice, Default: "default", Runtime: true,
		Values: []string{"default", "save", "nosave"},
		Effect: "whether SIGTERM writes an RDB file first; default does if there are save points",
		field:  func(c *Config) any { return &c.ShutdownOnSigterm }, nodes: perNode},
	{Name: "notify-keyspace-events", Group: "Process", Kind: Letters, Runtime: true,
		Effect: "events that are published on channels: some of KESTIV for the channels, and A for all classes of events, or some of g$lshzxetdnmoc as in Redis",
		field:  func(c *Config) any { return &c.Events }, nodes: shared},
	{Name: "slowlog-log-slower-than", Aliases: []string{"commandlog-execution-slower-than"}, Group: "Process", Kind: Number, Default: "10000", Min: -1, Max: math.MaxInt64, Runtime: true,
		Effect: "SLOWLOG records commands that take at least this many microseconds; -1 means none, 0 all",
		field:  func(c *Config) any { return &c.SlowlogSlowerThan }, nodes: perNode},
	{Name: "slowlog-max-len", Aliases: []string{"commandlog-slow-execution-max-len"}, Group: "Process", Kind: Number, Default: "128", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "number of commands that SLOWLOG keeps",
		field:  func(c *Config) any { return &c.SlowlogMaxLen }, nodes: perNode},
	{Name: "slowlog-entry-max-argc", Group: "Process", Kind: Number, Default: "32",
		Min: 2, Max: math.MaxInt32, Runtime: true,
		Effect: "number of arguments that SLOWLOG and COMMANDLOG keep of a command",
		field:  func(c *Config) any { return &c.SlowlogMaxArgs }, skippable: true, nodes: perNode},
	{Name: "slowlog-entry-max-string-len", Group: "Process", Kind: Memory, Default: "128",
		Min: 1, Max: math.MaxInt64, Runtime: true,
		Effect: "bytes that SLOWLOG and COMMANDLOG keep of an argument",
		field:  func(c *Config) any { return &c.SlowlogMaxArgBytes }, skippable: true, nodes: perNode},
	{Name: "commandlog-request-larger-than", Group: "Process", Kind: Number, Default: "1048576", Min: -1, Max: math.MaxInt64, Runtime: true,
		Effect: "COMMANDLOG records commands of at least this many bytes; -1 means none, 0 all",
		field:  func(c *Config) any { return &c.LargeRequest }, nodes: perNode},
	{Name: "commandlog-large-request-max-len", Group: "Process", Kind: Number, Default: "128", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "number of large commands that COMMANDLOG keeps",
		field:  func(c *Config) any { return &c.LargeRequestMaxLen }, nodes: perNode},
	{Name: "commandlog-reply-larger-than", Group: "Process", Kind: Number, Default: "1048576", Min: -1, Max: math.MaxInt64, Runtime: true,
		Effect: "COMMANDLOG records commands whose reply has at least this many bytes; -1 means none, 0 all",
		field:  func(c *Config) any { return &c.LargeReply }, nodes: perNode},
	{Name: "commandlog-large-reply-max-len", Group: "Process", Kind: Number, Default: "128", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "number of commands with large replies that COMMANDLOG keeps",
		field:  func(c *Config) any { return &c.LargeReplyMaxLen }, nodes: perNode},
	{Name: "latency-monitor-threshold", Group: "Process", Kind: Number, Default: "0", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "LATENCY records commands that take at least this many milliseconds; 0 means none",
		field:  func(c *Config) any { return &c.LatencyThreshold }, nodes: perNode},
	{Name: "latency-tracking", Group: "Process", Kind: YesNo, Default: "yes", Runtime: true,
		Effect: "keep a histogram of the duration of each command, for LATENCY HISTOGRAM and INFO latencystats",
		field:  func(c *Config) any { return &c.LatencyTracking }, nodes: perNode},
	{Name: "latency-tracking-info-percentiles", Group: "Process", Kind: Percent, Default: "50 99 99.9", Runtime: true,
		Effect: "percentiles in INFO latencystats",
		field:  func(c *Config) any { return &c.LatencyPercents }, nodes: perNode},
	{Name: "tracking-table-max-keys", Group: "Process", Kind: Number, Default: "1000000", Min: 0, Max: math.MaxInt64, Runtime: true,
		Effect: "number of keys that the server remembers for CLIENT TRACKING; beyond it, it invalidates some keys early; 0 means no limit",
		field:  func(c *Config) any { return &c.TrackingMaxKeys }, nodes: perNode},
	{Name: "daemonize", Group: "Process", Kind: YesNo, Default: "no",
		Effect: "has no effect: Duva always runs in the foreground; use systemd or a container to run it in the background",
		field:  func(c *Config) any { return &c.Daemonize }, nodes: perNode},

	{Name: "protected-mode", Group: "Access", Kind: YesNo, Default: "yes", Runtime: true,
		Effect: "refuse clients from other hosts while requirepass is not set",
		field:  func(c *Config) any { return &c.ProtectedMode }, nodes: perNode},
	{Name: "enable-debug-command", Group: "Access", Kind: Choice, Default: "no", Values: []string{"no", "yes", "local"},
		Effect: "allow DEBUG for nobody, for everybody, or only for clients on this host",
		field:  func(c *Config) any { return &c.DebugCommand }, nodes: perNode},
	{Name: "requirepass", Group: "Access", Kind: Secret, Default: "", Runtime: true,
		Effect: "password that clients must send with AUTH or HELLO; `\"\"` means none",
		field:  func(c *Config) any { return &c.RequirePass }, nodes: perNode},
	{Name: "acllog-max-len", Group: "Access", Kind: Number, Default: "128", Min: 0, Max: math.MaxInt32, Runtime: true,
		Effect: "number of entries that ACL LOG keeps",
		field:  func(c *Config) any { return &c.ACLLogMaxLen }, nodes: perNode},
	{Name: "user", Group: "Access", Kind: Users, Default: "",
		Effect: "a user with the rules of ACL SETUSER, one line for each; a line for the user default replaces requirepass; in a cluster each node uses its own lines until the first ACL command changes the users of all",
		field:  func(c *Config) any { return &c.Users }, nodes: perNode},
	{Name: "rename-command", Group: "Access", Kind: renames, Default: "",
		Effect: "gives a command another name for the clients of this node, or with `\"\"` disables it; scripts cannot call it",
		field:  func(c *Config) any { return &c.Renames }, nodes: perNode},
	{Name: "aclfile", Group: "Access", Kind: Text, Default: "",
		Effect: "file with all users, instead of lines with the setting user; ACL LOAD reads it again, and ACL SAVE writes it",
		field:  func(c *Config) any { return &c.ACLFile }, nodes: perNode},
	{Name: "acl-pubsub-default", Group: "Access", Kind: Choice, Default: "resetchannels", Runtime: true,
		Values: []string{"allchannels", "resetchannels"},
		Effect: "whether new users may use all channels, or none until a rule allows them",
		field:  func(c *Config) any { return &c.ACLPubSub }, nodes: compared},
	{Name: "tls-port", Group: "Access", Kind: Number, Default: "0", Min: 0, Max: 65535,
		Effect: "client port for TLS 1.2 and 1.3; 0 means none",
		field:  func(c *Config) any { return &c.TLSPort }, nodes: perNode},
	{Name: "tls-cert-file", Group: "Access", Kind: Text, Default: "", Runtime: true,
		Effect: "certificate of the server and its intermediate certificates, in PEM; changed files are loaded within a second, also those of the other tls- settings",
		field:  func(c *Config) any { return &c.TLSCertFile }, nodes: perNode},
	{Name: "tls-key-file", Group: "Access", Kind: Text, Default: "", Runtime: true,
		Effect: "private key of the certificate, in PEM",
		field:  func(c *Config) any { return &c.TLSKeyFile }, nodes: perNode},
	{Name: "tls-key-file-pass", Group: "Access", Kind: Secret, Default: "", Runtime: true,
		Effect: "passphrase of tls-key-file",
		field:  func(c *Config) any { return &c.TLSKeyPass }, nodes: perNode},
	{Name: "tls-ca-cert-file", Group: "Access", Kind: Text, Default: "", Runtime: true,
		Effect: "root certificates, in PEM, that sign the certificates of clients",
		field:  func(c *Config) any { return &c.TLSCACertFile }, nodes: perNode},
	{Name: "tls-ca-cert-dir", Group: "Access", Kind: Text, Default: "", Runtime: true,
		Effect: "directory with further root certificates, in PEM",
		field:  func(c *Config) any { return &c.TLSCACertDir }, nodes: perNode},
	{Name: "tls-client-cert-file", Group: "Access", Kind: Text, Default: "", Runtime: true,
		Effect: "certificate that IMPORT, --do and --healthcheck present instead of tls-cert-file",
		field:  func(c *Config) any { return &c.TLSClientCertFile }, nodes: perNode},
	{Name: "tls-client-key-file", Group: "Access", Kind: Text, Default: "", Runtime: true,
		Effect: "private key of tls-client-cert-file",
		field:  func(c *Config) any { return &c.TLSClientKeyFile }, nodes: perNode},
	{Name: "tls-client-key-file-pass", Group: "Access", Kind: Secret, Default: "", Runtime: true,
		Effect: "passphrase of tls-client-key-file",
		field:  func(c *Config) any { return &c.TLSClientKeyPass }, nodes: perNode},
	{Name: "tls-auth-clients", Group: "Access", Kind: Choice, Default: "yes", Runtime: true,
		Values: []string{"no", "yes", "optional"},
		Effect: "whether TLS clients must present a certificate; optional verifies it only if there is one; applies to new connections",
		field:  func(c *Config) any { return &c.TLSAuthClients }, nodes: perNode},
	{Name: "tls-auth-clients-user", Group: "Access", Kind: Choice, Default: "off", Runtime: true,
		Values: []string{"CN", "URI", "off"},
		Effect: "field of a client's certificate that names its user; applies to new connections",
		field:  func(c *Config) any { return &c.TLSAuthClientsUser }, nodes: perNode},
	{Name: "tls-cluster", Group: "Access", Kind: YesNo, Default: "no",
		Effect: "use TLS 1.3 between the nodes of a cluster; each node presents tls-cert-file, and accepts certificates for servers that tls-ca-cert-file has signed",
		field:  func(c *Config) any { return &c.TLSCluster }, nodes: enforced},
	{Name: "tls-replication", Group: "Access", Kind: YesNo, Default: "no", restates: true,
		Effect: "yes turns tls-cluster on, because replication uses the cluster port",
		field:  func(c *Config) any { return &c.TLSReplication }, nodes: enforced},

	{Name: "tls-protocols", Group: "Access", Kind: Tongues, Default: "", Runtime: true,
		Effect: "allowed versions of TLS: TLSv1.2, TLSv1.3 or both, which is also the meaning of `\"\"`; applies to new connections",
		field:  func(c *Config) any { return &c.TLSProtocols }, nodes: perNode},
	{Name: "tls-ciphers", Group: "Access", Kind: Ciphers, Default: "", Runtime: true,
		Effect: "allowed ciphers of TLS 1.2, as a list of OpenSSL such as ECDHE+AESGCM:!AES128; unsafe ones are left out; their order has no effect; `\"\"` means Go's choice; applies to new connections",
		field:  func(c *Config) any { return &c.TLSCiphers }, nodes: perNode},
	{Name: "tls-ciphersuites", Group: "Access", Kind: Text, Default: "", Later: laterTLS,
		Effect: "allowed ciphers of TLS 1.3",
		field:  func(c *Config) any { return &c.TLSCipherSuites13 }, nodes: perNode},
	{Name: "tls-prefer-server-ciphers", Group: "Access", Kind: YesNo, Default: "no", Later: laterTLS,
		Effect: "whether the server's order of ciphers has priority",
		field:  func(c *Config) any { return &c.TLSPreferServer }, nodes: perNode},

	{Name: "cluster", Aliases: []string{"cluster-enabled"}, Group: "Cluster", Kind: YesNo, Default: "no",
		Effect: "create a cluster, or form one together with the servers of join",
		field:  func(c *Config) any { return &c.Cluster }, nodes: enforced},
	{Name: "replicated", Group: "Cluster", Kind: YesNo, Default: "no",
		Effect: "like cluster, but each node has all keys and acts as a single Redis, so clients need not know clusters",
		field:  func(c *Config) any { return &c.Replicated }, nodes: enforced},
	{Name: "storage", Group: "Cluster", Kind: Choice, Default: "disk", Values: []string{"disk", "memory"},
		Effect: "where all nodes of a cluster keep their keys; with memory they have no write-ahead log or " +
			"RDB file, and a shard that loses the majority of its nodes begins anew without keys",
		field: func(c *Config) any { return &c.Storage }, nodes: enforced},
	{Name: "sentinel-master-name", Group: "Cluster", Kind: Text, Default: "mymaster",
		Effect: "name by which clients of Sentinel ask a replicated server for its leader",
		field:  func(c *Config) any { return &c.SentinelMasterName }, nodes: compared},
	{Name: "follower-role", Group: "Cluster", Kind: Choice, Default: "master", Runtime: true,
		Values: []string{"master", "slave"}, Also: map[string]string{"replica": "slave"},
		Effect: "role that a follower of a replicated cluster shows in ROLE, INFO and HELLO; it accepts writes with both, and replica means slave",
		field:  func(c *Config) any { return &c.FollowerRole }, nodes: compared},
	{Name: "sentinel-port", Group: "Cluster", Kind: Number, Default: "0", Min: 0, Max: 65535,
		Effect: "port on which a node of a replicated server is only a Sentinel, and needs no password; 0 means none",
		field:  func(c *Config) any { return &c.SentinelPort }, nodes: perNode},
	{Name: "join", Aliases: []string{"replicaof", "slaveof"}, Group: "Cluster", Kind: Targets, Default: "",
		Effect: "members of the cluster to join, by their client ports, or as host:port@cluster-port if a cluster-port is not the port + 10000; with cluster, the servers that form the cluster together, this one included",
		field:  func(c *Config) any { return &c.Join }, nodes: perNode},
	{Name: "cluster-secret-file", Group: "Cluster", Kind: Text, Default: "",
		Effect: "file with the secret that the nodes of a cluster share; without one, a node that joins needs the password of the cluster, if it has any",
		field:  func(c *Config) any { return &c.ClusterSecretFile }, nodes: enforced},
	{Name: "replication-factor", Group: "Cluster", Kind: Number, Default: "3", Min: 1, Max: 9,
		Effect: "number of nodes that hold each shard, for a new cluster; with replicated, the default is at least the number of its servers. CLUSTER FACTOR changes it later",
		field:  func(c *Config) any { return &c.ReplicationFactor }, nodes: enforced},
	{Name: "cluster-port", Group: "Cluster", Kind: Number, Default: "0", Min: 0, Max: 65535,
		Effect: "port for other nodes, TCP and UDP; 0 means port + 10000; if port is 0, it means tls-port + 10000, or a free port",
		field:  func(c *Config) any { return &c.ClusterPort }, nodes: perNode},
	{Name: "cluster-announce-ip", Group: "Cluster", Kind: Address, Default: "",
		Effect: "address that other nodes and clients should use; `\"\"` means the first address in bind, or the first address of this host",
		field:  func(c *Config) any { return &c.ClusterAnnounceIP }, nodes: perNode},
	{Name: "cluster-announce-port", Group: "Cluster", Kind: Number, Default: "0", Min: 0, Max: 65535,
		Effect: "client port that other nodes and clients should use; 0 means port, or tls-port if port is 0",
		field:  func(c *Config) any { return &c.ClusterAnnouncePort }, nodes: perNode},
	{Name: "cluster-announce-hostname", Group: "Cluster", Kind: Address, Default: "", restates: true,
		Effect: "host name that clients should use, with `cluster-preferred-endpoint-type hostname`; " +
			"other nodes keep using cluster-announce-ip",
		field: func(c *Config) any { return &c.announceHostname }, nodes: perNode},
	{Name: "cluster-preferred-endpoint-type", Group: "Cluster", Kind: Choice, Default: "ip", restates: true,
		Values: []string{"ip", "hostname", "unknown-endpoint"},
		Effect: "whether redirects, CLUSTER and SENTINEL name this node by its cluster-announce-ip or its " +
			"cluster-announce-hostname; unknown-endpoint means ip",
		field: func(c *Config) any { return &c.endpointType }, nodes: perNode},
	{Name: "hf", Group: "Cluster", Kind: Millis, Default: "100", Min: 10, Max: 60_000,
		Effect: "interval of heartbeats to other nodes",
		field:  func(c *Config) any { return &c.Heartbeat }, nodes: compared},
	{Name: "ttl", Group: "Cluster", Kind: Millis, Default: "1500", Min: 30, Max: 3_600_000,
		Effect: "a node that is silent for this long counts as dead; at least 3 x hf",
		field:  func(c *Config) any { return &c.TTL }, nodes: compared},
	{Name: "availability-zone", Group: "Cluster", Kind: Label, Default: "", Runtime: true,
		Effect: "zone of this server, such as a data centre or a rack: clients can prefer a near replica, and the replicas of a shard are placed in different zones; `\"\"` means none",
		field:  func(c *Config) any { return &c.AvailabilityZone }, nodes: perNode},
	{Name: "replace-after", Group: "Cluster", Kind: Millis, Default: "10m", Min: 1000, Max: 30 * 86_400_000, Runtime: true,
		Effect: "a node that is dead for longer is replaced: other nodes receive replicas of its shards; the default is 30 s with storage memory",
		field:  func(c *Config) any { return &c.ReplaceAfter }, nodes: compared},
	{Name: "auto-split", Group: "Cluster", Kind: YesNo, Default: "yes", Runtime: true,
		Effect: "shards split when nodes join, so that all get equal shares; no at one node stops that; " +
			"the default is no if shards is given",
		field: func(c *Config) any { return &c.AutoSplit }, nodes: perNode},
	{Name: "shutdown-delay", Group: "Cluster", Kind: Millis, Default: "2000", Min: 0, Max: 600_000, Runtime: true,
		Effect: "a node that stops sends its clients to other nodes for this long before it closes their connections; some libraries ask only once a second which node leads",
		field:  func(c *Config) any { return &c.ShutdownDelay }, nodes: perNode},
	{Name: "reads", Group: "Cluster", Kind: Choice, Default: "linearizable", Runtime: true,
		Values: []string{"linearizable", "lease", "lease-all", "local"},
		Effect: "consistency of reads: by default a majority confirms that the value is the newest; lease relies " +
			"on clocks instead, lease-all also at followers; local may return stale values",
		field: func(c *Config) any { return &c.Reads }, nodes: perNode},
	{Name: "spread-keys", Group: "Cluster", Kind: Text, Default: "",
		Effect: "prefixes of the keys that are spread over the shards, such as `cache:*,page:*`; all other keys stay " +
			"together in one shard; the first split or the founding of a sharded cluster fixes the list",
		field: func(c *Config) any { return &c.SpreadKeys }, nodes: enforced},
	{Name: "redirect", Group: "Cluster", Kind: Choice, Default: "moved", Runtime: true,
		Values: []string{"moved", "forward"},
		Effect: "how to handle a key on another node: moved replies `-MOVED`, for cluster clients; forward " +
			"proxies the command, for plain clients, and is the default with replicated or spread-keys",
		field: func(c *Config) any { return &c.Redirect }, nodes: shared},
	{Name: "pipeline-order", Group: "Cluster", Kind: Choice, Default: "client", Runtime: true,
		Values: []string{"client", "shard", "home"},
		Effect: "with `redirect forward`, the commands of a pipeline take effect in the order of the client; " +
			"shard keeps that order only within each shard, which is faster; home does so only for consecutive " +
			"writes of spread keys",
		field: func(c *Config) any { return &c.PipelineOrder }, skippable: true, nodes: perNode},
}

// named maps each name and alias, in lower case, to its row.
var named = func() map[string]*Setting {
	m := map[string]*Setting{}
	for i := range Settings {
		s := &Settings[i]
		for _, name := range s.Names() {
			m[name] = s
		}
	}
	return m
}()

func lookup(name string) *Setting { return named[strings.ToLower(name)] }

// Names returns the name and the aliases.
func (s *Setting) Names() []string { return append([]string{s.Name}, s.Aliases...) }
