package config

import (
	"cmp"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"time"

	"duva/cache/typeconfig"
)

// Config has the values of all settings: one field for each row of Settings.
//
// It is an immutable snapshot. Load makes the first one. Set makes a new one for each CONFIG SET and does
// not change the old one, so readers keep a pointer and need no lock. Before the caller shares the first
// snapshot, it may fill in values from the operating system: the absolute path of Dir,
// MaxClients from RLIMIT_NOFILE, MaxMemory if it is a percentage, and the Port that was opened.
type Config struct {
	// Network.
	Bind           []string // host names, addresses, "*", "::*"; a leading "-" makes an address optional
	Port           int      // 0: any free port
	UnixSocket     string   // path; "": none
	UnixSocketPerm int      // as for chmod; 0: the umask decides
	TCPBacklog     int
	TCPKeepalive   time.Duration // 0: off
	Timeout        time.Duration // idle time after which a client is disconnected; 0: never
	HTTPPort       int           // 0: none
	HTTPBind       []string      // like Bind
	HTTPTLS        bool
	HTTPConsole    Console
	HTTPPprof      bool

	// Clients.
	MaxClients         int // 0: from RLIMIT_NOFILE
	Databases          int
	QueryBufferLimit   int64         // bytes
	MaxBulkLen         int64         // bytes
	ClientWriteTimeout time.Duration // a client that reads nothing for this long is disconnected
	OutputLimits       OutputLimits  // of the output queued for a client

	// Keyspace.
	Threads          int // 0: one for each processor
	Shards           int
	Hz               int        // expiry sweeps per second
	MaxMemory        int64      // bytes; 0: no limit. Until LimitMemory, a percentage is negative
	MaxMemoryClients MemoryPart // may be a part of MaxMemory: see ClientsLimit
	MaxMemoryPolicy  Policy
	Compression      bool
	MaxMemorySamples int // keys compared for each eviction
	LFULogFactor     int
	LFUDecayTime     int // minutes; 0: never

	// Sizes up to which OBJECT ENCODING shows a compact encoding.
	HashEntries, HashValue           int64
	SetIntegers                      int64
	SetEntries, SetValue             int64
	SortedSetEntries, SortedSetValue int64
	SketchBytes                      int64

	StreamNodeEntries  int64 // the most entries in a node of a stream; 0: only its bytes limit it
	StreamIDMPDuration int64 // seconds for which a new stream remembers a message of XADD IDMP
	StreamIDMPMaxSize  int64 // the most messages that it remembers for each producer

	SearchDialect int64 // of a query that states none
	SearchTimeout int64 // milliseconds, for a query that states none; 0: no limit

	Types typeconfig.Settings // see TypeSettings

	// Origins are in the order of their lines: the first one whose pattern fits a key counts.
	Origins []Origin

	// Files.
	Dir        string
	DBFilename string
	Save       []SavePoint // none: no automatic dumps

	StopWrites     bool // refuse writes after a failed dump
	RDBCompression bool
	DumpFormat     string // FormatRedis or FormatValkey
	RDBChecksum    bool
	SaveCompressed bool // keep compressed values in the RDB file as they are in memory
	KeyLoadDelay   int  // microseconds for each key; -n: 1 microsecond for n keys

	SkipUnknownTypes bool // a load leaves out the keys whose types Duva lacks

	// For the replicas that follow with PSYNC.
	ReplBacklogSize int64 // bytes
	ReplBacklogTTL  int   // seconds; 0: the backlog stays
	MinReplicas     int   // see RefusesWrites

	AppendOnly bool
	Fsync      Fsync
	MaxDisk    int64 // bytes of the log and its snapshots; 0 means no limit

	AppendDirName, AppendFileName string // of the append-only files of Redis

	// Process.
	LogLevel  slog.Level
	LogFormat LogFormat
	LogFile   string // "": standard output
	Daemonize bool   // has no effect

	SlowlogSlowerThan int64 // microseconds; negative: never
	SlowlogMaxLen     int64 // entries

	SlowlogMaxArgs     int   // of an entry
	SlowlogMaxArgBytes int64 // of each of them

	ACLLogMaxLen     int64 // entries
	TrackingMaxKeys  int64 // 0: no limit
	LatencyThreshold int64 // milliseconds; 0: record no events
	LatencyTracking  bool  // keep a histogram of the times of each command
	LatencyPercents  []float64

	// Limits of COMMANDLOG.
	LargeRequest, LargeReply             int64 // bytes; negative: no command is large
	LargeRequestMaxLen, LargeReplyMaxLen int64 // entries

	// Protections that files of Redis and Valkey ask for.
	UnixSocketGroup                     string
	HideUserData                        bool // from the log
	AOFLoadTruncated                    bool
	ShutdownOnSigint, ShutdownOnSigterm string // "default", "save" or "nosave"

	// Access.
	ProtectedMode           bool
	DebugCommand            Allowed
	RequirePass             string
	Users                   []User // as in the settings: ACL commands do not change them
	Renames                 []Rename
	ACLFile                 string // "": none
	ACLPubSub               string // "allchannels" or "resetchannels": the channels of new users
	TLSPort                 int    // 0: none
	TLSCertFile, TLSKeyFile string
	TLSCACertFile           string
	TLSCACertDir            string
	TLSClientCertFile       string // "": TLSCertFile
	TLSClientKeyFile        string
	TLSKeyPass              string
	TLSClientKeyPass        string
	TLSAuthClientsUser      string // "CN", "URI" or "off"
	TLSReplication          bool   // implies TLSCluster
	TLSAuthClients          TLSAuth
	TLSCluster              bool   // connections between nodes use TLS
	TLSProtocols            string // "TLSv1.2", "TLSv1.3" or both; "": both
	TLSCiphers              string // for TLS 1.2: a list of OpenSSL; "": Go's default. See TLSCipherSuites
	TLSCipherSuites13       string // always ""
	TLSPreferServer         bool   // always false

	// Backups.
	Backup Backup
	S3     S3

	// Cluster.
	Cluster             bool
	Replicated          bool
	Storage             Storage
	FollowerRole        string // master or slave
	SentinelMasterName  string
	SentinelPort        int      // 0: none
	Join                []string // host:port[@cluster-port] of members, or of the nodes that form a cluster; see PeerAddress
	ClusterSecretFile   string
	ReplicationFactor   int
	ClusterPort         int    // 0: see PeerPort
	ClusterAnnounceIP   string // "": the address that peers see
	ClusterAnnouncePort int    // 0: Port
	announceHostname    string // see ClientHostname
	endpointType        string
	AvailabilityZone    string // "": none
	Heartbeat           time.Duration
	TTL                 time.Duration // a peer is dead after this time without a message
	ReplaceAfter        time.Duration
	AutoSplit           bool
	ShutdownDelay       time.Duration
	Events              Events     // of keyspace notifications
	MoreEvents          MoreEvents // of the same setting
	Reads               Reads
	Redirect            Redirect
	SpreadKeys          string // as given: see SpreadList
	PipelineOrder       PipelineOrder

	// File is the name of the settings file as given, or "".
	File string
	// HealthCheck is set by --healthcheck: check a running server instead of starting one.
	HealthCheck bool
	// Check is set by --check: report all faults instead of starting a server.
	Check bool
	// Strict is set by --strict: with Check, warnings count as faults.
	Strict bool
	// Do has the words of --do: a command for a running server.
	Do []string
	// DoPassword is the password that --do tries if the server asks for one and RequirePass is empty.
	DoPassword string
	// ScaleTo has the addresses of --scale-to: the nodes that a running cluster should have.
	ScaleTo []string

	// StateDir is the path of --state-dir: the directory that systemd provides. A relative Dir begins there.
	StateDir string

	// Image is the container image of the program.
	Image Image

	// Assess is the URL or the file of --assess.
	Assess string
	// Init is nil without --init.
	Init *Init
	// Recovery is nil without --recover.
	Recovery *Recovery
	// PasswordFile is the file from which requirepass was read at the start; "": there is none.
	PasswordFile string

	// Warnings are lines for the log about skipped or changed settings.
	Warnings []string

	// Notes are further lines for the output of --check.
	Notes []string

	givenFsync, givenSave, givenShards, givenAppendOnly bool // the defaults are not in use: see AsMember, AsAlone and KeepLog
	givenAutoSplit                                      bool

	givenFactor   bool // see FirstFactor
	givenRedirect bool // see AsReplicated

	unread []Pair // variables of Redis images, each with the setting that it stands for: see CheckVariables

	givenMaxMemory, givenTLSPort bool // see UnusedSettingWarnings

	replicaOf string // the alias with which Join was given, and its source: see ReplicaOfWarning

	inFolder bool // see relativeTo

	originSource string // where the setting origin was given: see CheckWithoutLog
	lastSpread   string // see LastSpreadList
	ttlSource    string // see TTLWarning
	ttlForKeys   bool   // ttl looks like the TTL of keys even in a cluster

	foreignValues map[string]string // of settings that only Redis has, by name; a change replaces the map
	places        places

	loaded  *Config // as Load has returned it
	settled *Config // the first snapshot in use; nil in that snapshot itself
}

// firstInForce returns the first snapshot in use, from which Set has made all others.
func (c *Config) firstInForce() *Config {
	if c.settled == nil {
		return c
	}
	return c.settled
}

// TLSAuth says whether TLS clients need a certificate.
type TLSAuth string

// Values of tls-auth-clients.
const (
	TLSAuthNo       TLSAuth = "no"       // the server does not ask for a certificate
	TLSAuthYes      TLSAuth = "yes"      // clients need a valid certificate
	TLSAuthOptional TLSAuth = "optional" // clients may have no certificate, but not an invalid one
)

// Allowed says which clients may use a dangerous command.
type Allowed string

// Values of enable-debug-command.
const (
	AllowedNo    Allowed = "no"    // nobody
	AllowedYes   Allowed = "yes"   // everybody
	AllowedLocal Allowed = "local" // clients on this host
)

// Policy says which keys to evict when MaxMemory is reached. The names are Redis's.
type Policy string

// The eviction policies.
const (
	NoEviction     Policy = "noeviction"
	AllKeysLRU     Policy = "allkeys-lru"
	AllKeysLFU     Policy = "allkeys-lfu"
	AllKeysRandom  Policy = "allkeys-random"
	VolatileLRU    Policy = "volatile-lru"
	VolatileLFU    Policy = "volatile-lfu"
	VolatileRandom Policy = "volatile-random"
	VolatileTTL    Policy = "volatile-ttl"
	AllKeysLRM     Policy = "allkeys-lrm"
	VolatileLRM    Policy = "volatile-lrm"
	AllKeysLHD     Policy = "allkeys-lhd" // Redis does not have these two
	VolatileLHD    Policy = "volatile-lhd"
)

// Fsync says when to sync the log: before each reply, once a second, or whenever the operating system does.
type Fsync string

// The fsync settings.
const (
	FsyncAlways   Fsync = "always"
	FsyncEverySec Fsync = "everysec"
	FsyncNo       Fsync = "no"
)

// Reads says how current a read in a cluster must be.
type Reads string

// The kinds of reads.
const (
	ReadsLinearizable Reads = "linearizable"
	ReadsLease        Reads = "lease"
	ReadsLeaseAll     Reads = "lease-all"
	ReadsLocal        Reads = "local"
)

// Redirect says how a node handles commands for a slot that it does not lead.
type Redirect string

// The kinds of redirection.
const (
	RedirectMoved   Redirect = "moved"
	RedirectForward Redirect = "forward"
)

// PipelineOrder says which commands of a forwarded pipeline take effect in the order in which they were sent.
type PipelineOrder string

// The orders of a pipeline.
const (
	OrderOfClient PipelineOrder = "client"
	OrderOfShard  PipelineOrder = "shard"
	OrderOfHome   PipelineOrder = "home"
)

// Console says whether the server offers the console, and for which commands.
type Console string

// The kinds of console.
const (
	ConsoleYes      Console = "yes"
	ConsoleReadOnly Console = "readonly"
	ConsoleNo       Console = "no"
)

// LogFormat is the format of the log's lines.
type LogFormat string

// The log formats.
const (
	LogText LogFormat = "text"
	LogJSON LogFormat = "json"
)

// SavePoint requests a dump once the time After has passed and at least Changes keys were changed.
type SavePoint struct {
	After   time.Duration // whole seconds
	Changes int64
}

// String returns the point as in a settings file: "3600 1".
func (p SavePoint) String() string { return fmt.Sprintf("%d %d", p.After/time.Second, p.Changes) }

// leastForClients is the lowest limit for the memory of all clients, as in Redis. With less, no operator
// could connect to raise the limit.
const leastForClients = 128 << 10

// ClientsLimit returns the maximum memory of all clients together in bytes; 0: no limit.
func (c *Config) ClientsLimit() int64 {
	limit := c.MaxMemoryClients.of(c.MaxMemory)
	if limit == 0 {
		return 0
	}
	return max(leastForClients, limit)
}

// PeerPort returns the port for other nodes: ClusterPort, or the port for clients + 10000. It returns 0 if there is neither.
func (c *Config) PeerPort() int {
	clients := cmp.Or(c.Port, c.TLSPort)
	if c.ClusterPort != 0 || clients == 0 {
		return c.ClusterPort
	}
	return clients + 10000
}

// AnnouncedPort returns the port to which other nodes redirect clients.
func (c *Config) AnnouncedPort() int { return cmp.Or(c.ClusterAnnouncePort, c.Port, c.TLSPort) }

// Member reports whether the settings ask for a cluster. A restarted member may lack them: its log says so, too.
func (c *Config) Member() bool { return c.Cluster || c.Replicated || len(c.Join) > 0 }

// AsMember replaces defaults by those of a member of a cluster: each write is durable before its reply, and there are no
// automatic dumps, because the log has all items.
func (c *Config) AsMember() {
	c.AppendOnly = !c.InMemory()
	if !c.givenFsync {
		c.Fsync = FsyncAlways
	}
	if !c.givenSave {
		c.Save = nil
	}
}

// KeepLog replaces the default of appendonly for a server alone whose directory has a log: it continues with the log.
func (c *Config) KeepLog() {
	if !c.givenAppendOnly {
		c.AppendOnly = true
	}
}

// KeepShards sets the number of shards with which the cluster of a restarted member was created. If that is not the
// default, an operator has chosen it, and the shards split only on request.
func (c *Config) KeepShards(first int) {
	if first != c.Shards && !c.givenAutoSplit {
		c.AutoSplit = false
	}
	c.Shards = first
}

// maxShards is the largest value of the setting shards.
const maxShards = 256

// bytesPerCore is the least maxmemory for the two shards of a core, whose first tables take a tenth of it.
const bytesPerCore = 512 << 10

// AsAlone replaces the default of shards by a number that suits a server without a cluster: shard actors run best if each
// has the same number of shards, and there are two of them for each core. A small maxmemory gets fewer.
func (c *Config) AsAlone(cores int) {
	if c.MaxMemory > 0 {
		cores = int(min(int64(cores), c.MaxMemory/bytesPerCore))
	}
	if !c.givenShards {
		c.Shards = min(max(16, 2*cores), maxShards)
	}
}

// checkTarget returns an error if a target in Join needs a cluster port but has none.
func checkTarget(target string) error {
	host, port, _ := net.SplitHostPort(target)
	if n, err := strconv.Atoi(port); err == nil && n+10000 > 65535 {
		return fmt.Errorf("the cluster port cannot be %d + 10000: name it, as in %s", n, net.JoinHostPort(host, port)+"@50000")
	}
	return nil
}

// PeerAddress returns the address for other nodes of a target in Join: host:port with the port after '@', or with the
// client port + 10000.
func PeerAddress(target string) string {
	address, cluster, given := strings.Cut(target, "@")
	host, port, _ := net.SplitHostPort(address)
	if !given {
		n, _ := strconv.Atoi(port)
		cluster = strconv.Itoa(n + 10000)
	}
	return net.JoinHostPort(host, cluster)
}

// Endpoint is one address to listen on, for net.Listen.
type Endpoint struct {
	Network  string // tcp4, tcp6; tcp for a host name; unix
	Address  string // host:port; the path of a Unix socket
	Optional bool   // skip the address if this host does not have it
	TLS      bool
}

// Endpoints returns the addresses to listen on: for the port, for the TLS port, and the Unix socket. As in
// Redis, "*" means all IPv4 addresses and "::*" all IPv6 addresses.
func (c *Config) Endpoints() []Endpoint {
	var all []Endpoint
	socketSuffices := c.UnixSocket != "" && !c.Member() // the nodes of a cluster know each other by their ports
	if c.Port != 0 || c.TLSPort == 0 && !socketSuffices {
		all = endpoints(c.Bind, c.Port, false)
	}
	if c.TLSPort != 0 {
		all = append(all, endpoints(c.Bind, c.TLSPort, true)...)
	}
	if c.UnixSocket != "" {
		all = append(all, Endpoint{Network: "unix", Address: c.UnixSocket})
	}
	return all
}

// SentinelEndpoints returns the addresses for sentinel-port. They use TLS if all clients must.
func (c *Config) SentinelEndpoints() []Endpoint {
	if c.SentinelPort == 0 {
		return nil
	}
	return endpoints(c.Bind, c.SentinelPort, c.Port == 0 && c.TLSPort != 0)
}

// HTTPEndpoints returns the addresses for HTTP. There are none if HTTPPort is 0.
func (c *Config) HTTPEndpoints() []Endpoint {
	if c.HTTPPort == 0 {
		return nil
	}
	return endpoints(c.HTTPBind, c.HTTPPort, c.HTTPTLS)
}

// PeerEndpoints returns the addresses for other nodes. If PeerPort is 0, the system chooses a free port.
func (c *Config) PeerEndpoints() []Endpoint { return endpoints(c.Bind, c.PeerPort(), false) }

func endpoints(hosts []string, port int, tls bool) []Endpoint {
	all := make([]Endpoint, 0, len(hosts))
	for _, host := range hosts {
		host, optional := strings.CutPrefix(host, "-")
		network := "tcp"
		switch ip := net.ParseIP(host); {
		case host == "*":
			network, host = "tcp4", "0.0.0.0"
		case host == "::*":
			network, host = "tcp6", "::"
		case ip.To4() != nil && !strings.Contains(host, ":"):
			network = "tcp4"
		case ip != nil:
			network = "tcp6"
		}
		all = append(all, Endpoint{network, net.JoinHostPort(host, strconv.Itoa(port)), optional, tls})
	}
	return all
}
