package main

// These tests check the rules of the source code: which package may import which, where goroutines start,
// what a core must not use, and which files are in the top directory. The packages' documentation explains
// the design; the reason for each rule is next to it.

import (
	"bufio"
	"bytes"
	"errors"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	stdlog "log"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cluster/machine"
	"duva/cluster/netio/porttest"
	"duva/cluster/node"
	"duva/config"
	"duva/persist/rdb"
	"duva/persist/vfs"
)

// room is a package of this module with the packages of this module that it may import, and the reason.
// Packages that do not exist yet are checked as soon as they have a file.
type room struct {
	dir  string
	may  []string
	core bool // its results depend only on its arguments: see TestCoresAskForNothing
	pure bool // a core whose runs can be replayed: see TestPureCoresHaveNoHiddenOrder
	why  string

	testOnly bool // only tests import it, and its files count as tests
}

var rooms = []room{
	{dir: "actor", why: "delivers messages and does not know their meaning"},
	{dir: "actor/sim", may: []string{"actor"}, why: "another scheduler for the same actors"},
	{dir: "actor/logs", why: "writes the log from a goroutine, because a turn must not wait for a pipe; independent of the rest of the program"},
	{dir: "resp", core: true, why: "converts bytes to commands and back; has no client and no server"},
	{dir: "cache", may: []string{"cache/internal/stars", "cache/internal/simd", "cache/internal/effect", "resp", "persist/rdb", "cache/types", "cache/stream", "cache/hyperloglog", "cache/geo", "cache/internal/module", "cache/internal/streams", "cache/internal/slab", "cache/internal/keyorder", "cache/internal/json", "cache/internal/bloom", "cache/internal/search"}, core: true, why: "appends RESP, and values in the format of DUMP; its caller may be an actor, a log or a test"},
	{dir: "cache/internal/stars", core: true, why: "converts the patterns of origins; matches no key"},
	{dir: "cache/internal/keyorder", core: true, why: "a sorted list of hashes; knows no keys"},
	{dir: "cache/internal/effect", may: []string{"resp", "cache/internal/module"}, core: true,
		why: "the commands that repeat a write on Redis; reads no key"},
	{dir: "cluster/internal/feed", why: "the bytes that replicas have yet to read; knows no command and no socket"},
	{dir: "cache/internal/sequence", testOnly: true, why: "random commands from the table, for tests that compare two runs"},
	{dir: "cache/internal/slab", core: true, why: "cells of memory without pointers; does not know their content"},
	{dir: "cache/internal/streams", may: []string{"cache/internal/effect", "resp", "persist/rdb", "cache/types", "cache/stream", "cache/internal/module"}, core: true, why: "the commands for streams; reaches keys only through the seam"},
	{dir: "cache/internal/module", may: []string{"resp", "cache/types", "persist/rdb"}, core: true, why: "what a type of values may ask of the keyspace; cache implements it"},
	{dir: "cache/types", core: true, why: "structures of values with many elements; knows no keyspace and no commands"},
	{dir: "cache/hyperloglog", may: []string{"cache/internal/murmur", "cache/internal/simd"}, core: true, why: "a format of strings; knows no keyspace and no commands"},
	{dir: "cache/stream", may: []string{"cache/types", "persist/rdb"}, core: true, why: "the structure of streams; knows no keyspace and no commands"},
	{dir: "cache/internal/bloom", may: []string{"resp", "cache/internal/module", "cache/internal/murmur"}, core: true, why: "Bloom filters and their commands; sees the keyspace only through the seam"},
	{dir: "cache/internal/murmur", core: true, why: "a hash function that stored formats prescribe"},
	{dir: "cache/internal/search", may: []string{"resp", "cache/internal/module", "cache/internal/jsondoc", "cache/internal/vector", "cache/internal/stem", "cache/internal/aggregate", "cache/geo"}, core: true, why: "indexes and queries of one shard; reads keys through an interface, and knows no other shard"},
	{dir: "cache/internal/stem", core: true, pure: true, why: "reduces English words to their stems"},
	{dir: "cache/internal/aggregate", may: []string{"cache/geo"}, core: true, why: "groups, computes and sorts rows; knows no index and no command"},
	{dir: "cache/internal/simd", core: true, why: "loops over bytes, with equal results on all processors"},
	{dir: "cache/internal/vector", may: []string{"cache/internal/simd"}, core: true,
		why: "finds the nearest vectors; knows documents by their numbers, and no keys"},
	{dir: "cache/internal/jsondoc", may: []string{"cache/internal/steady"}, core: true, pure: true, why: "validates, searches and edits JSON text; knows no keyspace and no commands"},
	{dir: "cache/internal/json", may: []string{"cache/internal/module", "cache/internal/jsondoc"}, core: true, why: "the commands for JSON documents; sees the keyspace only through the seam"},
	{dir: "cache/geo", may: []string{"cache/internal/steady"}, core: true, why: "computes with places on the earth; knows no keys"},
	{dir: "cache/internal/steady", core: true, pure: true, why: "functions of package math that are equal on all processors"},
	{dir: "cache/lua", may: []string{"cache/internal/steady"}, core: true, why: "an interpreter of Lua, with the libraries of Redis; knows no commands"},
	{dir: "cache/script", may: []string{"cache/internal/stars", "resp", "cache", "cache/lua"}, core: true, why: "runs scripts on a keyspace; its caller may be a session, a log or a test"},
	{dir: "resp/redistest", testOnly: true, why: "a real redis-server, for tests that compare replies"},
	{dir: "resp/proctest", testOnly: true, why: "starts processes, talks to them and waits for them"},
	{dir: "raft", core: true, pure: true, why: "replicates bytes and does not know their meaning"},
	{dir: "gossip", core: true, pure: true, why: "finds out which nodes are alive, and decides nothing"},
	{dir: "persist/internal/crc", core: true, why: "a checksum, with equal results on all processors"},
	{dir: "persist", may: []string{"persist/vfs", "persist/rdb", "persist/internal/crc"}, core: true,
		why: "writes records and files through the disk port, and does not know their content"},
	{dir: "persist/vfs", why: "the disk port: the operating system's, and one with faults; replaces a file as a whole or not at all"},
	{dir: "persist/rdb", may: []string{"persist/internal/crc"}, core: true, why: "a codec"},
	{dir: "config/pgurl", core: true, why: "reads URLs of PostgreSQL; connects to nothing"},
	{dir: "config", may: []string{"config/pgurl", "resp"}, core: true, why: "a table of settings; applies none of them; a line in a file has the quotes of a typed command"},
	{dir: "cluster/session", may: []string{"resp", "cache", "cache/script", "cluster/internal/trait", "cluster/acl", "cluster/internal/trail", "cluster/internal/level", "cluster/internal/rename", "cluster/internal/hazards"}, core: true, why: "one client's protocol state, without sockets and actors"},
	{dir: "cluster/acl", may: []string{"cache"}, core: true, pure: true, why: "what the users may do; knows no clients"},
	{dir: "cluster/tracking", core: true, why: "which clients may hold copies of which keys; does not send invalidations"},
	{dir: "cluster/waiting", may: []string{"cache"}, core: true, why: "which clients wait for a change of which keys; decides nothing about their commands"},
	{dir: "cluster/origin", may: []string{"config"}, core: true, why: "which keys are loaded from databases behind the cache, and when; sockets are in the drivers"},
	{dir: "cluster/internal/rows", may: []string{"cluster/origin", "persist/rdb"}, core: true,
		why: "one value of all rows of a query; knows no database"},
	{dir: "cluster/internal/pgtrigger", core: true, why: "the SQL of triggers, and their notices"},
	{dir: "cluster/origin/pgwire", may: []string{"cluster/origin", "config/pgurl", "cluster/internal/rows",
		"cluster/internal/pgtrigger"}, core: true, why: "the protocol of PostgreSQL, as bytes in and out"},
	{dir: "cluster/importer", may: []string{"cluster/internal/originkeys", "cluster/internal/indexset", "resp", "cache", "cache/stream", "persist/rdb"}, core: true, why: "how the keys of a running Redis server come here; sockets and files are in migrate"},
	{dir: "cluster/internal/broadcast", core: true, pure: true, why: "numbers and repeats published messages; knows no subscriber and no link"},
	{dir: "cluster/internal/repair", core: true, pure: true, why: "paces digests and repairs; compares nothing"},
	{dir: "cluster/internal/hints", core: true, why: "tells other nodes of reads and blocked clients; knows no key and no client"},
	{dir: "cluster/internal/trait", may: []string{"cache"}, core: true, why: "facts in the rows of commands"},
	{dir: "cluster/internal/hazards", may: []string{"cache"},
		why: "remembers the uses that a split would break; refuses nothing"},
	{dir: "cluster/internal/settings", may: []string{"cluster/topology", "config"}, core: true, pure: true,
		why: "decides the values of shared settings"},
	{dir: "cluster/findings", core: true, pure: true, why: "judges figures; measures nothing, and does not know where they are from"},
	{dir: "cluster/internal/quota", may: []string{"cache"}, core: true, pure: true, why: "how far each shard may grow; measures and evicts nothing"},
	{dir: "cluster/node/internal/entry", may: []string{"cluster/internal/level", "cluster/internal/bulk", "resp", "cache", "cache/script", "cache/stream"}, core: true, why: "the bytes of a log entry; decides nothing about its commands"},
	{dir: "cluster/node/internal/spill", may: []string{"persist/vfs"}, why: "a queue of bytes in a temporary file"},
	{dir: "cluster/node/internal/contest", core: true, why: "turns for clients that compete with WATCH"},
	{dir: "cluster/node/internal/commit", may: []string{"cluster/internal/level", "cluster/node/internal/entry", "cluster/internal/bulk", "cluster/internal/quota", "resp", "cache", "cache/script"}, core: true,
		why: "orders commands through a log; knows no node, no actor and no origin"},
	{dir: "cluster/internal/indexset", may: []string{"cluster/internal/level", "resp", "cache", "persist/rdb"}, core: true, why: "the definitions of search indexes and their stored form; neither keeps nor searches an index"},
	{dir: "cluster/node", may: []string{"cluster/internal/successor", "cluster/internal/trait", "cluster/internal/repair", "cluster/internal/fresh", "cluster/node/internal/spill", "cluster/node/internal/contest", "cluster/internal/recycle", "cluster/internal/trail", "cluster/internal/hints", "cluster/internal/settings", "cluster/internal/rename", "cluster/internal/hazards", "cluster/internal/originkeys", "cluster/internal/broadcast", "cluster/internal/level", "cluster/internal/datadir", "cluster/internal/indexset", "cluster/node/internal/commit", "cluster/node/internal/entry", "cluster/findings", "cluster/internal/quota", "actor", "resp", "cache", "cache/script", "cache/stream", "persist/vfs", "persist/rdb", "config", "cluster/session", "cluster/acl", "cluster/tracking", "cluster/waiting", "cluster/origin", "cluster/internal/feed"},
		why: "one server: it knows no other node; sockets stay outside, so that the simulator can take their place"},
	{dir: "cluster/replica", may: []string{"cluster/internal/repair", "cluster/internal/bulk", "cluster/internal/recycle",
		"actor", "raft", "persist", "persist/vfs"},
		why: "drives this node's Raft replicas: the network and the meaning of entries are ports"},
	{dir: "cluster/topology", may: []string{"cache", "cluster/internal/level", "raft"}, core: true, pure: true, why: "the state on which all members agree: equal entries must give equal states"},
	{dir: "cluster/internal/belong", may: []string{"raft", "cluster/topology"}, core: true,
		why: "decides who belongs to a cluster; asks no node"},
	{dir: "cluster/netio/internal/tether", may: []string{"persist", "persist/vfs", "cluster/internal/datadir"},
		why: "stores deleted files anew; does not know their content"},
	{dir: "cluster/peer", may: []string{"cluster/internal/belong", "cluster/internal/level", "cluster/internal/bulk", "cluster/internal/recycle",
		"raft"}, core: true, why: "frames, messages and handshakes between nodes; sockets are in netio"},
	{dir: "cluster/placement", may: []string{"cluster/internal/level", "raft", "cluster/topology"}, core: true, pure: true, why: "compares wanted and present replicas; carries out nothing"},
	{dir: "cluster/view", may: []string{"raft", "resp", "cluster/topology", "cluster/findings"}, core: true, pure: true, why: "shows the cluster to clients, who must see the same everywhere"},
	{dir: "cluster/liveness", may: []string{"actor", "gossip", "raft", "cluster/peer", "cluster/topology"},
		why: "runs gossip: sockets are in netio, and what follows from a death is decided elsewhere"},
	{dir: "cluster/internal/scale", may: []string{"cluster/topology"}, core: true, why: "the steps of --scale-to"},
	{dir: "cluster/netio/turn", core: true, pure: true, why: "when a loop serves which client; the loop and its sockets are in netio"},
	{dir: "cluster/internal/sentinel", may: []string{"resp", "cache", "cluster/view"}, core: true, why: "the commands of the sentinel-port; its sockets are in netio"},
	{dir: "cluster/netio", may: []string{"cluster/internal/fresh",
		"cluster/netio/internal/tether", "cluster/netio/internal/accept", "cluster/internal/driver/mysql",
		"cluster/netio/internal/burst", "cluster/internal/level", "cluster/internal/sentinel", "cluster/view", "cluster/netio/turn", "actor/logs", "raft", "cluster/peer", "cluster/node", "cluster/session", "cluster/origin", "persist/rdb", "persist/vfs", "resp", "config",
		"cluster/internal/recycle",
		"cluster/internal/wire", "cluster/internal/migrate", "cluster/internal/console", "cluster/internal/driver",
		"cluster/internal/backup/restore", "cluster/internal/backup", "cluster/acl",
		"cluster/internal/backup/schedule", "cluster/internal/backup/store", "cluster/findings", "cluster/internal/feed",
		"cluster/internal/driver/postgres", "cluster/internal/driver/redis", "cluster/internal/driver/web", "cluster/netio/internal/control",
		"cluster/netio/internal/secrets"},
		why: "the sockets of clients and peers; reads and writes bytes, decides nothing"},
	{dir: "cluster/internal/wire", may: []string{"resp", "config", "cluster/origin"}, why: "outgoing connections, and a client of Redis; knows no node"},
	{dir: "cluster/netio/internal/secrets", may: []string{"config"}, why: "rereads two files; knows no node"},
	{dir: "cluster/netio/internal/control", why: "--do, --healthcheck and --scale-to; a client like any other",
		may: []string{"resp", "config", "cluster/internal/scale", "cluster/internal/wire",
			"cluster/netio/internal/secrets"}},
	{dir: "cluster/netio/internal/accept", why: "takes new connections as plain descriptors, for loops"},
	{dir: "cluster/netio/internal/burst", why: "reads or writes many sockets with one system call"},
	{dir: "cluster/internal/driver/derive", core: true, may: []string{"config"},
		why: "the dependencies of a query; knows no database"},
	{dir: "cluster/internal/driver/postgres/querytree", core: true, why: "PostgreSQL's form of a query",
		may: []string{"cluster/internal/driver/derive"}},
	{dir: "cluster/internal/driver/changes", core: true,
		why: "when the commits of a database are reported; knows no database"},
	{dir: "cluster/internal/driver/postgres/catalog", core: true, why: "which tables can be followed, and how"},
	{dir: "cluster/internal/driver/postgres/pgoutput", core: true, why: "logical replication, as bytes in and out",
		may: []string{"cluster/origin/pgwire", "cluster/internal/driver/changes"}},
	{dir: "cluster/internal/driver/spelling", core: true, why: "the keys that stand for one value"},
	{dir: "cluster/internal/driver/mysql/binlog", core: true, why: "the binary log, as events in and commits out",
		may: []string{"cluster/internal/driver/spelling", "cluster/internal/driver/changes"}},
	{dir: "cluster/internal/driver/mysql/expanded", core: true, why: "MySQL's form of a query",
		may: []string{"cluster/internal/driver/derive"}},
	{dir: "cluster/internal/driver/mysql/followed", core: true, why: "which tables can be followed, and how",
		may: []string{"cluster/internal/driver/derive", "cluster/internal/driver/mysql/expanded",
			"cluster/internal/driver/spelling", "cluster/internal/driver/mysql/mywire",
			"config", "cluster/internal/driver/mysql/binlog"}},
	{dir: "cluster/internal/driver/mysql/mywire", core: true, why: "the protocol of MySQL, as bytes in and out"},
	{dir: "cluster/internal/driver/mysql/mytable", core: true, why: "rows as values, and writes as statements",
		may: []string{"config", "cluster/origin", "cluster/internal/rows",
			"cluster/internal/driver/mysql/mywire"}},
	{dir: "cluster/internal/driver/mysql", why: "one driver; knows no node and no other driver",
		may: []string{"cluster/internal/fresh",
			"config", "config/pgurl", "cluster/origin", "cluster/internal/wire",
			"cluster/internal/driver", "cluster/internal/driver/changes",
			"cluster/internal/driver/dbtls", "cluster/internal/driver/mysql/mywire",
			"cluster/internal/driver/mysql/mytable", "cluster/internal/driver/derive",
			"cluster/internal/driver/mysql/binlog", "cluster/internal/driver/mysql/followed"}},
	{dir: "cluster/internal/driver/dbtls", may: []string{"config/pgurl", "cluster/internal/wire"},
		why: "what sslmode means, for all databases"},
	{dir: "cluster/internal/driver", may: []string{"cluster/internal/lookups",
		"cluster/internal/driver/changes",
		"cluster/internal/driver/spelling",
		"cluster/internal/driver/derive",
		"cluster/internal/fresh", "config", "cluster/origin", "cluster/internal/wire"}, why: "the pool of connections to an origin; knows no database"},
	{dir: "cluster/internal/driver/postgres", may: []string{"cluster/internal/driver/changes",
		"cluster/internal/driver/derive", "cluster/internal/driver/postgres/querytree",
		"cluster/internal/driver/postgres/catalog", "cluster/internal/driver/postgres/pgoutput",
		"cluster/internal/pgtrigger", "cluster/internal/driver/dbtls",
		"cluster/internal/fresh", "config", "config/pgurl", "cluster/origin", "cluster/origin/pgwire", "cluster/internal/wire", "cluster/internal/driver"},
		why: "one driver; knows no node and no other driver"},
	{dir: "cluster/internal/trail", may: []string{"cluster/internal/trait", "cache", "config"}, core: true, why: "what the audit log has; writes no line"},
	{dir: "cluster/internal/backup", core: true, pure: true, why: "which backups are due, kept and restored; opens no file"},
	{dir: "cluster/internal/backup/store", may: []string{"config", "persist/vfs", "cluster/internal/wire"},
		why: "files in a directory or a bucket; does not know their meaning"},
	{dir: "cluster/internal/backup/store/storetest", testOnly: true, why: "a mock of S3 that fails, and a real server"},
	{dir: "cluster/internal/backup/schedule", may: []string{"config", "cache", "persist/vfs", "cluster/findings", "cluster/importer",
		"cluster/internal/backup", "cluster/internal/datadir", "cluster/internal/backup/store", "cluster/internal/wire"},
		why: "takes and fetches backups; sees the node through schedule.Source"},
	{dir: "cluster/internal/backup/restore", why: "the steps from a backup to a new server or cluster; sends no key itself",
		may: []string{"config", "persist/vfs", "cluster/acl", "cluster/findings", "cluster/importer",
			"cluster/internal/backup", "cluster/internal/datadir",
			"cluster/internal/backup/schedule", "cluster/internal/migrate", "cluster/internal/wire"}},
	{dir: "cluster/internal/driver/redis", may: []string{"resp", "cluster/origin", "cluster/internal/wire", "cluster/internal/driver"}, why: "one driver; knows no node and no other driver"},
	{dir: "cluster/internal/driver/web", may: []string{"config", "cluster/origin", "cluster/internal/driver"}, why: "one driver; knows no node and no other driver"},
	{dir: "cluster/internal/migrate", may: []string{"persist", "cache", "cluster/internal/indexset", "cluster/internal/originkeys", "cluster/internal/datadir", "resp", "config", "persist/rdb", "persist/vfs", "cluster/importer", "cluster/node", "cluster/origin", "cluster/internal/wire"},
		why: "the connections and files of imports and restores; reaches the shards through one function"},
	{dir: "cluster/internal/console", may: []string{"cluster/internal/trail", "cluster/internal/migrate", "resp", "config", "raft", "cluster/node", "cluster/internal/wire"}, why: "the routes of the HTTP port; reaches the server through console.Backend"},
	{dir: "cluster/internal/fatal", may: []string{"persist/vfs", "cluster/internal/datadir"},
		why: "notes the entries at which starts die; knows no command"},
	{dir: "cluster/internal/recovery", why: "--recover; reads files, and leaves the meaning of entries to a node",
		may: []string{"cache", "cache/script", "config", "raft", "persist", "persist/rdb", "persist/vfs", "cluster/acl",
			"cluster/node", "cluster/replica", "cluster/topology", "cluster/internal/backup", "cluster/internal/datadir",
			"cluster/internal/fatal", "cluster/internal/indexset", "cluster/internal/settings",
			"cluster/internal/successor"}},
	{dir: "cluster/internal/successor", may: []string{"cluster/internal/level"},
		why: "refuses the data of a newer release; reads no file"},
	{dir: "cluster", may: []string{"cluster/internal/successor", "cluster/internal/lookups",
		"cluster/internal/belong", "cluster/internal/fatal", "cluster/internal/recovery",
		"cluster/internal/bulk", "cluster/internal/recycle", "cluster/internal/hints", "cluster/internal/settings", "cluster/internal/broadcast", "cluster/internal/quota", "cluster/internal/level", "cluster/internal/datadir", "cluster/internal/indexset", "cluster/findings", "actor", "gossip", "raft", "persist", "persist/vfs", "config", "resp", "cache", "cache/script", "cluster/node", "cluster/session", "cluster/acl",
		"cluster/replica", "cluster/peer", "cluster/topology", "cluster/placement", "cluster/view", "cluster/liveness"},
		why: "makes a server a member of a cluster: it joins all parts; sockets stay outside"},
	{dir: "actor/sim/simtest", testOnly: true, why: "seeds and the command that repeats one, for all simulation tests"},
	{dir: "cluster/netio/porttest", testOnly: true, why: "the program and free ports, for servers that run as processes"},
	{dir: "cluster/origin/pgwire/pgtest", testOnly: true, why: "a real PostgreSQL server"},
	{dir: "cluster/internal/mytest", testOnly: true, why: "real MySQL and MariaDB servers"},
	{dir: "cluster/node/nodetest", testOnly: true, why: "simulated servers and their clients"},
	{dir: "cluster/replica/replicatest", testOnly: true, why: "simulated Raft groups and their checkers"},
	{dir: "cluster/clustertest", testOnly: true, why: "simulated clusters, with their clients, network and disks"},
	{dir: "cluster/clustertest/mutants", why: "tests the tests, with patches of the sources"},
	{dir: "cluster/internal/certtest", testOnly: true, why: "certificates"},
	{dir: "cluster/internal/interop", testOnly: true, why: "a server beside real programs, seen from the outside"},
	{dir: "cluster/internal/contract", testOnly: true, why: "one suite for the drivers of all SQL databases"},
	{dir: "cluster/internal/plot", testOnly: true, why: "draws the chart of the README from a benchmark"},
	{dir: "cluster/internal/manual", testOnly: true, why: "the manual: its links, ids, generated pages and examples"},
	{dir: "cluster/internal/processes", testOnly: true, why: "clusters of real processes, seen from the outside"},
	{dir: "cluster/internal/datadir", core: true, why: "names the files in dir; opens none"},
	{dir: "cluster/internal/lookups", core: true, why: "the results of lookups that nodes share; knows no database"},
	{dir: "cluster/internal/fresh", may: []string{"cluster/origin"}, core: true,
		why: "how far a cache is behind its origin; knows no database and no node"},
	{dir: "cluster/internal/originkeys", may: []string{"config", "cluster/origin"}, core: true, why: "which copies must not reach an origin; moves no key"},
	{dir: "cluster/internal/rename", may: []string{"cache", "config"}, core: true, why: "the names under which clients know commands; runs none"},
	{dir: "cluster/internal/saved", testOnly: true, why: "the ways in which people save the files that the server reads"},
	{dir: "cluster/internal/level", core: true, pure: true, why: "the list of what each level adds; only constants"},
	{dir: "cluster/internal/bulk", core: true, why: "copies long values in steps, so that heartbeats pass"},
	{dir: "cluster/internal/recycle", may: []string{"cluster/internal/bulk"}, why: "reuses the memory of entries"},
	{dir: "cluster/internal/release", testOnly: true, why: "the promises of the release: exported names, stored data, upgrades"},
	{dir: "cluster/machine", may: []string{"cluster", "cluster/node", "cluster/internal/datadir", "config"},
		why: "figures and limits of the operating system and the Go runtime; the directory of a service or container"},
	{dir: ".", may: []string{"actor", "actor/logs", "config", "cluster", "cluster/machine", "cluster/node", "cluster/origin", "cluster/peer", "cluster/netio", "persist", "persist/vfs"}, why: "starts and stops the program; decides nothing"},
}

func roomOf(dir string) *room {
	for i := range rooms {
		if rooms[i].dir == dir {
			return &rooms[i]
		}
	}
	return nil
}

// source is a Go file of this module.
type source struct {
	name string // relative to the top directory, with slashes
	dir  string
	test bool
	text []byte
	head *ast.File // ends behind the imports
}

// tree parses the whole file. No test keeps the result: with the trees of all files in memory, each garbage collection of the servers that
// later tests start would take 0.1 s.
func (s source) tree(t *testing.T) *ast.File {
	file, err := parser.ParseFile(positions, s.name, s.text, parser.SkipObjectResolution)
	require.NoError(t, err)
	return file
}

var positions = token.NewFileSet()

// sources returns all Go files, regardless of build tags. Nobody may change them.
func sources(t *testing.T) []source {
	t.Helper()
	all, err := parsed()
	require.NoError(t, err)
	return all
}

// parsed reads the files once for all tests.
var parsed = sync.OnceValues(func() (all []source, err error) {
	err = filepath.WalkDir(".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name = filepath.ToSlash(name)
		if d.IsDir() {
			if name != "." && (strings.HasPrefix(d.Name(), ".") || d.Name() == "testdata") {
				return filepath.SkipDir
			}
			return nil
		}
		if path.Ext(name) != ".go" {
			return nil
		}
		text, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		head, err := parser.ParseFile(positions, name, text, parser.ImportsOnly|parser.ParseComments)
		if err != nil {
			return err
		}
		dir := path.Dir(name)
		all = append(all, source{name, dir, strings.HasSuffix(name, "_test.go") || roomOf(dir) != nil && roomOf(dir).testOnly, text, head})
		return nil
	})
	return all, err
})

func at(n ast.Node) string { return positions.Position(n.Pos()).String() }

// imported returns the import paths of a file.
func imported(f *ast.File) []string {
	var all []string
	for _, spec := range f.Imports {
		p, _ := strconv.Unquote(spec.Path.Value)
		all = append(all, p)
	}
	return all
}

// judge returns the rule that an import breaks, or "" if it is allowed.
func judge(s source, imp string) string {
	own, inside := strings.CutPrefix(imp, "duva/")
	switch {
	case imp == "C":
		return "no cgo: one static binary, and no second memory to reason about"
	case inside && s.test:
		return "" // tests may import anything
	case inside && roomOf(own) != nil && roomOf(own).testOnly:
		return own + " is for tests only"
	case inside && !slices.Contains(roomOf(s.dir).may, own):
		return s.dir + " may import " + strings.Join(append([]string{"std"}, roomOf(s.dir).may...), ", ") + ": " + roomOf(s.dir).why
	case inside || !strings.Contains(strings.Split(imp, "/")[0], "."):
		return ""
	case !s.test:
		return "the program has no dependency but the standard library"
	case !strings.HasPrefix(imp, "github.com/stretchr/testify/"):
		return "tests use testify and nothing else"
	}
	return ""
}

func TestImportsFollowTheTable(t *testing.T) {
	for _, s := range sources(t) {
		if !assert.NotNil(t, roomOf(s.dir), "%s: %s is not a package of the design; add it to the table with its reason", s.name, s.dir) {
			continue
		}
		for _, imp := range imported(s.head) {
			assert.Empty(t, judge(s, imp), "%s imports %s", s.name, imp)
		}
	}
}

func TestTheImportRulesFindViolations(t *testing.T) {
	for _, tt := range []struct {
		dir, imp string
		test     bool
		want     string
	}{
		{"resp", "strings", false, ""},
		{"cache", "duva/resp", false, ""},
		{"resp", "duva/cache", false, "resp may import std: converts bytes to commands and back; has no client and no server"},
		{"cluster/node", "duva/cluster/netio", false, "cluster/node may import"},
		{"cluster/session", "duva/actor", false, "cluster/session may import std, resp, cache"},
		{"cluster/node", "duva/cluster/node/nodetest", false, "for tests only"},
		{"cluster/node", "duva/cluster/node/nodetest", true, ""},
		{"actor", "C", true, "no cgo"},
		{"actor", "golang.org/x/sys/unix", false, "no dependency"},
		{"actor", "github.com/stretchr/testify/assert", false, "no dependency"},
		{"actor", "github.com/stretchr/testify/assert", true, ""},
		{"actor", "golang.org/x/sync/errgroup", true, "testify and nothing else"},
	} {
		got := judge(source{dir: tt.dir, test: tt.test}, tt.imp)
		assert.Contains(t, got, tt.want, "%s imports %s", tt.dir, tt.imp)
		assert.Equal(t, tt.want == "", got == "", "%s imports %s: %s", tt.dir, tt.imp, got)
	}
}

// TestGoroutinesStartInFewPlaces checks go statements, because the simulator cannot control goroutines
// outside the actor runtime. The exceptions are sockets, the log, changes of the Go runtime, and main, which waits for signals.
func TestGoroutinesStartInFewPlaces(t *testing.T) {
	shells := regexp.MustCompile(`^(actor(/sim|/logs)?|cluster/(machine|netio(/internal/.+)?)|` +
		`cluster/internal/(backup/.+|console|driver(/.+)?|migrate|wire))$`)
	var elsewhere []string
	for _, s := range sources(t) {
		if s.test || s.name == "main.go" || shells.MatchString(s.dir) {
			continue
		}
		if !bytes.Contains(s.text, []byte("go ")) {
			continue
		}
		ast.Inspect(s.tree(t), func(n ast.Node) bool {
			if g, ok := n.(*ast.GoStmt); ok {
				elsewhere = append(elsewhere, at(g))
			}
			return true
		})
	}
	assert.Empty(t, elsewhere, "go statements outside main.go and %s", shells)
}

// ambient has the names that a core must not use, by import path, because it gets their results as
// arguments. nil means the whole package.
var ambient = map[string][]string{
	"time":          {"Now", "Since", "Until", "After", "AfterFunc", "NewTimer", "NewTicker", "Tick", "Sleep"},
	"math/rand":     nil, // its generators differ from those of v2
	"math/rand/v2":  globalRand,
	"crypto/rand":   nil,
	"hash/maphash":  nil, // its seed cannot be set, so layouts would differ between runs
	"os":            nil,
	"os/exec":       nil,
	"os/signal":     nil,
	"io/ioutil":     nil,
	"syscall":       nil,
	"net/http":      nil,
	"runtime":       {"GOMAXPROCS", "NumCPU", "NumGoroutine", "Gosched", "GC", "ReadMemStats", "SetFinalizer", "AddCleanup", "Caller", "Callers", "Stack"},
	"runtime/debug": nil,
	"net":           {"Dial", "DialTimeout", "Listen", "ListenPacket", "Dialer", "ListenConfig", "LookupHost", "LookupIP", "LookupAddr", "ResolveTCPAddr", "ResolveUDPAddr"},
}

// globalRand has the functions of math/rand/v2 that use the global generator. New with a given source is
// allowed.
var globalRand = []string{"ExpFloat64", "Float32", "Float64", "Int", "Int32", "Int32N", "Int64", "Int64N", "IntN", "N", "NormFloat64",
	"Perm", "Shuffle", "Uint", "Uint32", "Uint32N", "Uint64", "Uint64N", "UintN"}

// uses calls visit for each place where a file uses a name of an imported package.
func uses(f *ast.File, importPath string, visit func(n ast.Node, name string)) {
	local := path.Base(importPath)
	if local == "v2" {
		local = path.Base(path.Dir(importPath))
	}
	found := false
	for _, spec := range f.Imports {
		if p, _ := strconv.Unquote(spec.Path.Value); p == importPath {
			found = true
			if spec.Name != nil {
				local = spec.Name.Name
			}
		}
	}
	if !found {
		return
	}
	ast.Inspect(f, func(n ast.Node) bool {
		if sel, ok := n.(*ast.SelectorExpr); ok {
			if id, ok := sel.X.(*ast.Ident); ok && id.Name == local {
				visit(sel, sel.Sel.Name)
			}
		}
		return true
	})
}

// asks returns the places where a file uses the clock, randomness, the disk or the network.
func asks(f *ast.File) []string {
	var all []string
	for importPath, names := range ambient {
		for _, spec := range f.Imports {
			if spec.Path.Value == strconv.Quote(importPath) && (names == nil || spec.Name != nil && spec.Name.Name == ".") {
				all = append(all, at(spec)+": import of "+importPath)
			}
		}
		uses(f, importPath, func(n ast.Node, name string) {
			if slices.Contains(names, name) {
				all = append(all, at(n)+": "+importPath+"."+name)
			}
		})
	}
	slices.Sort(all)
	return all
}

// TestCoresAskForNothing checks that cores get time, randomness and bytes as arguments. Then the same
// inputs give the same outputs in a test, on each replica and in the simulator.
func TestCoresAskForNothing(t *testing.T) {
	isAmbient := func(importPath string) bool {
		_, found := ambient[importPath]
		return found
	}
	for _, s := range sources(t) {
		if r := roomOf(s.dir); !s.test && r != nil && r.core && slices.ContainsFunc(imported(s.head), isAmbient) {
			assert.Empty(t, asks(s.tree(t)), "%s is a core, so it must get these as arguments", s.dir)
		}
	}
}

// TestPureCoresHaveNoHiddenOrder checks that pure cores depend neither on the order of a map nor on that of
// goroutines. A seed must replay a run exactly.
func TestPureCoresHaveNoHiddenOrder(t *testing.T) {
	all := sources(t)
	for _, r := range rooms {
		var files []*ast.File
		for _, s := range all {
			if s.dir == r.dir && !s.test && r.pure {
				files = append(files, s.tree(t))
			}
		}
		if len(files) > 0 {
			assert.Empty(t, hiddenOrder(t, r.dir, files))
		}
	}
}

// compiled imports the packages on which pure cores depend, from the files that the compiler has left in its cache.
var compiled = sync.OnceValues(func() (types.Importer, error) {
	args := []string{"list", "-export", "-deps", "-f", "{{.ImportPath}}={{.Export}}", "maps", "slices", "sync"}
	for _, r := range rooms {
		if r.pure {
			args = append(args, "./"+r.dir)
		}
	}
	out, err := exec.Command("go", args...).Output()
	files := map[string]string{}
	for line := range strings.Lines(string(out)) {
		name, file, _ := strings.Cut(strings.TrimSpace(line), "=")
		files[name] = file
	}
	open := func(name string) (io.ReadCloser, error) { return os.Open(files[name]) }
	return importer.ForCompiler(positions, "gc", open), err
})

// hiddenOrder returns the places where a package imports sync, or ranges over a map without sorting its
// keys.
func hiddenOrder(t *testing.T, dir string, files []*ast.File) []string {
	var all []string
	imports, err := compiled()
	require.NoError(t, err)
	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}}
	checker := types.Config{Importer: imports}
	_, err = checker.Check("duva/"+dir, positions, files, info)
	require.NoError(t, err, dir)
	for _, f := range files {
		for _, imp := range imported(f) {
			if imp == "sync" || imp == "sync/atomic" {
				all = append(all, dir+": import of "+imp)
			}
		}
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.RangeStmt:
				if _, ok := info.Types[n.X].Type.Underlying().(*types.Map); ok {
					all = append(all, at(n)+": range over a map")
				}
			case *ast.CallExpr: // slices.Sorted(maps.Keys(m)) has a fixed order, so skip it
				return !isCall(n, "slices", "Sorted") && !isCall(n, "slices", "SortedFunc")
			case *ast.SelectorExpr:
				if id, ok := n.X.(*ast.Ident); ok && id.Name == "maps" && slices.Contains([]string{"Keys", "Values", "All"}, n.Sel.Name) {
					all = append(all, at(n)+": maps."+n.Sel.Name+" in no order")
				}
			}
			return true
		})
	}
	return all
}

func isCall(call *ast.CallExpr, pkg, name string) bool {
	sel, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	id, ok := sel.X.(*ast.Ident)
	return ok && id.Name == pkg && sel.Sel.Name == name
}

// TestTheCoreRulesFindViolations checks that each rule finds a violation.
func TestTheCoreRulesFindViolations(t *testing.T) {
	parse := func(text string) *ast.File {
		f, err := parser.ParseFile(positions, "bad.go", "package bad\n"+text, 0)
		require.NoError(t, err)
		return f
	}
	assert.Empty(t, asks(parse(`import ("time"; "math/rand/v2"; "net")
		var a, b, c = time.Second, rand.New(rand.NewPCG(1, 2)), net.ParseIP("::1")`)))
	for _, text := range []string{
		`import "time"; var a = time.Now()`,
		`import clock "time"; var a = clock.Since`,
		`import . "time"; var a = Now()`,
		`import "math/rand"; var a = rand.New`,
		`import "math/rand/v2"; var a = rand.IntN(3)`,
		`import dice "math/rand/v2"; var a = dice.Shuffle`,
		`import "os"; var a = os.Args`,
		`import "net"; var a = net.Dial`,
	} {
		assert.NotEmpty(t, asks(parse(text)), text)
	}
	assert.Empty(t, hiddenOrder(t, "bad", []*ast.File{parse(`import ("maps"; "slices")
		func f(m map[int]int, s []int) (n int) { for _, i := range s { n += i }
			for _, i := range slices.Sorted(maps.Keys(m)) { n = i }; return }`)}))
	for _, text := range []string{
		`import "sync"; var a sync.Mutex`,
		`import "sync/atomic"; var a atomic.Int64`,
		`type m map[int]int; func f(a m) { for range a {} }`,
		`import "maps"; func f(a map[int]int) { for range maps.Keys(a) {} }`,
	} {
		assert.NotEmpty(t, hiddenOrder(t, "bad", []*ast.File{parse(text)}), text)
	}
}

// TestNoTestSleeps finds calls of Sleep in tests. They make tests slow, and unreliable on a slow machine.
// Tests wait for an event or use virtual time instead.
func TestNoTestSleeps(t *testing.T) {
	var sleeps []string
	for _, s := range sources(t) {
		if s.test && bytes.Contains(s.text, []byte("Sleep")) {
			uses(s.tree(t), "time", func(n ast.Node, name string) {
				if name == "Sleep" {
					sleeps = append(sleeps, at(n))
				}
			})
		}
	}
	assert.Empty(t, sleeps)
}

func TestEachPackageHasDocumentation(t *testing.T) {
	docs, packages := map[string]string{}, map[string]string{}
	for _, s := range sources(t) {
		if !strings.HasSuffix(s.name, "_test.go") {
			packages[s.dir] = s.head.Name.Name
			docs[s.dir] += s.head.Doc.Text()
		}
	}
	for dir, name := range packages {
		opening := "Package " + name + " "
		if name == "main" && strings.Contains(dir, "/") {
			opening = "Command " + filepath.Base(dir) + " "
		} else if name == "main" {
			opening = "Duva "
		}
		assert.True(t, strings.HasPrefix(docs[dir], opening), "%s: its comment begins %q; want %q", dir, strings.Split(docs[dir], "\n")[0], opening)
	}
}

// These directories of the top directory may have Go files, beside those whose names begin with a dot.
var top = []string{"actor", "cache", "cluster", "raft", "gossip", "resp", "persist", "config", "testdata"}

// The test ignores other files, because a server that was started here leaves dump.rdb, and that of a cluster n1 to n3.
func TestTopDirectoryHoldsTheDesignAndNoMore(t *testing.T) {
	for _, s := range sources(t) {
		if dir, _, _ := strings.Cut(filepath.ToSlash(s.dir), "/"); dir != "." {
			assert.Contains(t, top, dir, s.name)
		} else {
			assert.Contains(t, []string{"main.go", "main_test.go"}, filepath.Base(s.name))
		}
	}
	for _, name := range []string{"LICENSE", "README.md"} {
		assert.FileExists(t, name) // seed:A7
	}
}

func TestModuleNeedsTestifyAlone(t *testing.T) {
	text, err := os.ReadFile("go.mod")
	require.NoError(t, err)
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(line), "require "))
		if strings.Contains(line, " v") && !strings.Contains(line, "// indirect") {
			assert.True(t, strings.HasPrefix(line, "github.com/stretchr/testify "), line)
		}
	}
}

func TestWrongSettingsEndTheProgramBeforeAnythingIsOpened(t *testing.T) { // seed:S13
	log := filepath.Join(t.TempDir(), "log")
	for _, tt := range []struct{ args, env, want string }{
		{"--prot 1", "", `argument is "--prot" (command line); unknown flag; did you mean --port?`},
		{"--port 70000", "", `port is "70000" (flag --port); want 0 to 65535`},
		{"--hf 9", "", `hf is "9" (flag --hf); want 10ms to 1m`},
		{"--port 7 --tls-port 7 --tls-cert-file c --tls-key-file k --tls-auth-clients no", "", `want another port than port`},
		{"", "DUVA_SHARDS=0", `shards is "0" (DUVA_SHARDS); want 1 to 256`},
		{"--dir " + filepath.Join(t.TempDir(), "none"), "", "none: create it, or correct --dir"},
	} {
		var out, errs bytes.Buffer
		status := run(append(strings.Fields(tt.args), "--logfile", log), []string{tt.env}, &out, &errs)
		assert.Equal(t, exitUsage, status, tt.args)
		assert.Contains(t, errs.String(), tt.want)
		assert.Empty(t, out.String(), tt.args)
		assert.NoFileExists(t, log, tt.args)
	}
}

func TestCheckReportsFaultsOfSettingsAndFilesTogether(t *testing.T) {
	t.Chdir(t.TempDir())
	var out, errs bytes.Buffer
	assert.Equal(t, exitUsage, run([]string{"--check", "--prot", "1", "--cluster-secret-file", "none", "--aclfile", "nousers"}, nil, &out, &errs))
	assert.Contains(t, errs.String(), "did you mean --port?")
	assert.Contains(t, errs.String(), "cluster-secret-file: open none: ")
	assert.Contains(t, errs.String(), "opening file 'nousers'")
	assert.Equal(t, 0, run([]string{"--check", "--maxmemory", "50%"}, nil, &out, &errs), errs.String())
	assert.Equal(t, "the settings are valid\n", out.String())
}

func TestSettingsAreLoweredToTheMachine(t *testing.T) {
	cfg, err := config.Load([]string{"--io-threads", "128", "--maxclients", "100000000"}, nil, nil)
	require.NoError(t, err)
	require.NoError(t, settle(cfg))
	assert.Equal(t, min(128, runtime.GOMAXPROCS(0)), cfg.Threads)
	assert.Equal(t, machine.MaxClients(), cfg.MaxClients)
	assert.Len(t, cfg.Warnings, 2)
}

// program runs the program in a goroutine of the test, in a directory of its own.
type program struct {
	t      *testing.T
	addr   string
	said   bytes.Buffer // complete once the program has ended
	ended  chan struct{}
	status int
}

func startProgram(t *testing.T, args ...string) *program {
	p, lines := startUnread(t, args...)
	go p.read(lines)
	return p
}

// startUnread starts the program. After its first lines nobody reads its log until read is called, and the
// pipe has no buffer.
func startUnread(t *testing.T, args ...string) (p *program, lines *bufio.Scanner) {
	t.Chdir(".") // restores the directory after the test, because the program changes it
	p = &program{t: t, ended: make(chan struct{})}
	out, in := io.Pipe()
	flags := 0
	if len(args) > 0 && !strings.HasPrefix(args[0], "--") {
		flags = 1 // after the settings file
	}
	args = slices.Insert(slices.Clone(args), flags, "--port", "0", "--save", "")
	go func() {
		p.status = run(args, nil, in, in)
		_ = in.Close()
	}()
	lines = bufio.NewScanner(io.TeeReader(out, &p.said))
	p.addr = listening(lines)
	require.NotEmpty(t, p.addr, p.said.String())
	return p, lines
}

// read reads the log until the program ends.
func (p *program) read(lines *bufio.Scanner) {
	for lines.Scan() {
	}
	close(p.ended)
}

// listening reads the log until the server accepts clients, and returns its address.
func listening(lines *bufio.Scanner) (addr string) {
	for lines.Scan() && !strings.Contains(lines.Text(), "Ready to accept connections") {
		if _, a, ok := strings.Cut(lines.Text(), "msg=listening address="); ok {
			addr = a
		}
	}
	return addr
}

// ask sends lines on one connection, and returns everything that arrives until it ends.
func (p *program) ask(lines ...string) string {
	c, err := net.DialTimeout("tcp", p.addr, time.Minute)
	require.NoError(p.t, err)
	defer c.Close()
	require.NoError(p.t, c.SetDeadline(time.Now().Add(time.Minute)))
	_, err = io.WriteString(c, strings.Join(lines, "\r\n")+"\r\n")
	require.NoError(p.t, err)
	require.NoError(p.t, c.(*net.TCPConn).CloseWrite())
	b, err := io.ReadAll(c)
	require.NoError(p.t, err)
	return string(b)
}

func TestTheProgramServesUntilShutdown(t *testing.T) { // seed:S1, seed:S12, seed:S13
	p := startProgram(t, "--loglevel", "debug")
	stdlog.Print("a library reports\nsomething")
	_, port, err := net.SplitHostPort(p.addr)
	require.NoError(t, err)
	assert.Equal(t, "*2\r\n$4\r\nport\r\n$"+strconv.Itoa(len(port))+"\r\n"+port+"\r\n", p.ask("CONFIG GET port"), "want the port that the system chose")
	assert.Contains(t, p.ask("INFO server"), "\r\ntcp_port:"+port+"\r\n")
	assert.Equal(t, "+OK\r\n", p.ask("SHUTDOWN x", "SET k v", "SHUTDOWN NOSAVE")[len("-ERR syntax error\r\n"):])
	<-p.ended
	assert.Zero(t, p.status)
	assert.Contains(t, p.said.String(), "level=INFO msg=stopping command=SHUTDOWN")
	assert.Contains(t, p.said.String(), `level=DEBUG msg="a library reports\nsomething"`)

	p = startProgram(t)
	assert.Equal(t, "$-1\r\n+OK\r\n", p.ask("GET k", "CONFIG SET loglevel error", "SHUTDOWN NOSAVE"))
	<-p.ended
	assert.Zero(t, p.status)
	assert.NotContains(t, p.said.String(), "msg=stopping", "loglevel must apply")
}

func TestConfigSetMovesTheServerToAnotherAddress(t *testing.T) { // seed:S1, seed:S2, seed:C7
	p := startProgram(t)
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer busy.Close()
	_, taken, _ := net.SplitHostPort(busy.Addr().String())
	assert.Equal(t, "-ERR CONFIG SET failed (possibly related to argument 'port') - Unable to listen on this port. Check server logs.\r\n",
		p.ask("CONFIG SET loglevel debug port "+taken))
	assert.Equal(t, "-ERR CONFIG SET failed (possibly related to argument 'bind') - Failed to bind to specified addresses.\r\n",
		p.ask("CONFIG SET bind 192.0.2.1"))
	assert.Contains(t, p.ask(`CONFIG SET bind "* 192.0.2.1"`), "Failed to bind", "the server has to close 127.0.0.1 before it can open *")
	assert.Equal(t, "+PONG\r\n", p.ask("PING"), "the server must return to its old address")
	assert.Contains(t, p.ask("CONFIG GET loglevel"), "info", "a refused change must have no effect")

	old := p.addr
	reply := p.ask("CONFIG SET port 0", "CONFIG GET port")
	require.Regexp(t, `^\+OK\r\n\*2\r\n\$4\r\nport\r\n\$\d+\r\n\d+\r\n$`, reply, "the old connection must stay")
	port := strings.Split(reply, "\r\n")[5]
	p.addr = net.JoinHostPort("127.0.0.1", port)
	assert.NotEqual(t, old, p.addr)
	_, err = net.Dial("tcp", old)
	assert.ErrorIs(t, err, syscall.ECONNREFUSED, "the old port must be closed")

	for _, bind := range []string{"*", "127.0.0.1"} { // these overlap
		assert.Equal(t, "+OK\r\n", p.ask("CONFIG SET bind "+bind))
		assert.Equal(t, "+PONG\r\n", p.ask("PING"), bind)
	}
	p.ask("SHUTDOWN NOSAVE")
	<-p.ended
}

func TestTheServerWorksWhileNobodyReadsItsLog(t *testing.T) {
	p, lines := startUnread(t, "--dir", t.TempDir())
	assert.Equal(t, "+OK\r\n+OK\r\n+OK\r\n$1\r\nv\r\n", p.ask("SET k v", "SAVE", "SAVE", "GET k"))
	go p.read(lines)
	p.ask("SHUTDOWN NOSAVE")
	<-p.ended
	assert.Equal(t, 2, strings.Count(p.said.String(), "msg=saved "), "no line may be lost while the queue has room")
}

func TestTheProgramLoadsItsDumpAndEndsAtADamagedOne(t *testing.T) { // seed:D1, seed:D3, seed:S4
	dir := t.TempDir()
	p := startProgram(t, "--dir", dir)
	assert.Equal(t, "+OK\r\n+OK\r\n", p.ask("SET k v", "SAVE", "SHUTDOWN NOSAVE"))
	<-p.ended
	p = startProgram(t, "--dir", dir)
	assert.Equal(t, "$1\r\nv\r\n+OK\r\n", p.ask("GET k", "SET k w", "SHUTDOWN SAVE"))
	<-p.ended

	dump := filepath.Join(dir, "dump.rdb")
	b, err := os.ReadFile(dump)
	require.NoError(t, err)
	b[len(b)-12] ^= 1
	require.NoError(t, os.WriteFile(dump, b, 0o644))
	var out bytes.Buffer
	status := run([]string{"--port", "0", "--dir", dir}, nil, &out, &out)
	assert.Equal(t, exitFailed, status)
	assert.Regexp(t, `msg="cannot load the dump; stopping without changing it" error="dump.rdb: rdb: offset \d+: checksum mismatch`, out.String())
	after, err := os.ReadFile(dump)
	require.NoError(t, err)
	assert.Equal(t, b, after)
}

// TestDumpsOfRedisAreLoadedOrRefused starts the program with dumps made by Redis. If a dump has a type of value that Duva
// does not support yet, the program names the key and does not change the file.
// supported reports whether the server can load all values in a dump.
func supported(dump []byte) bool {
	r := rdb.NewReader(bytes.NewReader(dump), rdb.Options{Containers: true})
	for {
		e, err := r.Next()
		if err != nil || e.Kind == rdb.KindItem && !cache.Loads(e.Type) {
			return false
		}
		if e.Kind == rdb.KindEnd {
			return true
		}
	}
}

func TestDumpsOfRedisAreLoadedOrRefused(t *testing.T) { // seed:D3, seed:D4
	t.Chdir(".") // the program changes the working directory, and the test restores it
	dumps, err := filepath.Abs("testdata/dumps/redis7")
	require.NoError(t, err)
	files, err := filepath.Glob(filepath.Join(dumps, "*.rdb"))
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, name := range files {
		dump, err := os.ReadFile(name)
		require.NoError(t, err)
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), dump, 0o644))
		if supported(dump) {
			p := startProgram(t, "--dir", dir)
			assert.Regexp(t, `^:[1-9]\d*\r\n`, p.ask("DBSIZE", "SHUTDOWN NOSAVE"), name)
			<-p.ended
			continue
		}
		var out bytes.Buffer
		assert.Equal(t, exitFailed, run([]string{"--port", "0", "--dir", dir}, nil, &out, &out), name)
		assert.Contains(t, out.String(), "cannot load the dump", name)
		after, err := os.ReadFile(filepath.Join(dir, "dump.rdb"))
		require.NoError(t, err)
		assert.Equal(t, dump, after, name)
	}
}

func TestAStartSkipsAnArrayOnlyOnRequest(t *testing.T) {
	t.Chdir(".")
	dir := t.TempDir()
	dump := "REDIS0014\x1c\x07odd-one\x01\x00\x00\x03\x01x\x00\x01k\x01v\xff" + strings.Repeat("\x00", 8)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), []byte(dump), 0o644))
	var out bytes.Buffer
	assert.Equal(t, exitFailed, run([]string{"--port", "0", "--dir", dir}, nil, &out, &out))
	assert.Regexp(t, "odd-one.*skip-unknown-types yes", out.String())
	p := startProgram(t, "--dir", dir, "--skip-unknown-types", "yes")
	assert.Regexp(t, `^:1\r\n`, p.ask("DBSIZE", "SHUTDOWN NOSAVE"))
	<-p.ended
}

// TestASecondServerInADirectoryLogsAWarning checks the warning for a shared directory. Like Redis, Duva allows
// several servers in one.
func TestASecondServerInADirectoryLogsAWarning(t *testing.T) {
	dir := t.TempDir()
	const warning = "another server uses this directory"
	first := startProgram(t, "--dir", dir)
	second := startProgram(t, "--dir", dir)
	assert.Equal(t, "+OK\r\n+OK\r\n", second.ask("SET k second", "SAVE", "SHUTDOWN NOSAVE"))
	assert.Equal(t, "+OK\r\n+OK\r\n", first.ask("SET k first", "SAVE", "SHUTDOWN NOSAVE"))
	<-first.ended
	<-second.ended
	assert.NotContains(t, first.said.String(), warning)
	assert.Regexp(t, `level=WARN msg="`+warning+`; .*--dir.* dir=`+regexp.QuoteMeta(dir), second.said.String())
	third := startProgram(t, "--dir", dir)
	assert.Equal(t, "$5\r\nfirst\r\n", third.ask("GET k", "SHUTDOWN NOSAVE"))
	<-third.ended
	assert.NotContains(t, third.said.String(), warning, "the other servers have ended")
}

// A log would hide the dump of the first server at its next start.
func TestASecondServerInADirectoryCreatesNoLog(t *testing.T) {
	dir := t.TempDir()
	first := startProgram(t, "--dir", dir)
	for _, setting := range []string{"--appendonly", "--cluster"} {
		var out bytes.Buffer
		args := []string{"--dir", dir, setting, "yes", "--bind", "192.0.2.1"} // no host has this address, so the server ends in any case
		assert.Equal(t, exitFailed, run(args, nil, &out, &out))
		assert.Contains(t, out.String(), "a server with a log needs a directory of its own")
	}
	first.ask("SHUTDOWN NOSAVE")
	<-first.ended
}

// TestConfigRewriteKeepsLinksAndPermissions is needed because a settings file often contains a password,
// and is often a link to a file in another directory.
func TestConfigRewriteKeepsLinksAndPermissions(t *testing.T) { // seed:C7
	dir, elsewhere := t.TempDir(), t.TempDir()
	link, first, second := filepath.Join(dir, "duva.conf"), filepath.Join(elsewhere, "first.conf"), filepath.Join(elsewhere, "second.conf")
	for _, file := range []string{first, second} {
		require.NoError(t, os.WriteFile(file, []byte("# mine\nhz 20\n"), 0o600))
	}
	require.NoError(t, os.Symlink(first, link))
	p := startProgram(t, link, "--dir", dir)
	assert.Equal(t, "+OK\r\n+OK\r\n", p.ask("CONFIG SET hz 30", "CONFIG REWRITE"))
	require.NoError(t, os.Remove(link))
	require.NoError(t, os.Symlink(second, link))
	assert.Equal(t, "+OK\r\n+OK\r\n", p.ask("CONFIG SET hz 40", "CONFIG REWRITE", "SHUTDOWN NOSAVE"))
	<-p.ended
	to, err := os.Readlink(link)
	require.NoError(t, err, "the link must stay a link")
	assert.Equal(t, second, to)
	for file, want := range map[string]string{first: "# mine\nhz 30\n", second: "# mine\nhz 40\n"} {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		assert.True(t, strings.HasPrefix(string(text), want), "%s: %s", file, text)
		info, err := os.Stat(file)
		require.NoError(t, err)
		assert.Equal(t, fs.FileMode(0o600), info.Mode())
	}
	left, err := os.ReadDir(elsewhere)
	require.NoError(t, err)
	assert.Len(t, left, 2, "temporary files must be removed")
}

// stuckDisk is a disk on which OpenNew blocks until free is closed, and then fails.
type stuckDisk struct {
	vfs.Disk
	asked, free chan struct{}
}

func (d stuckDisk) OpenNew(string, string) (vfs.File, error) {
	close(d.asked)
	<-d.free
	return nil, fs.ErrPermission
}

func TestOnlyARepeatedSIGINTInterruptsTheLastDump(t *testing.T) {
	cfg, err := config.Load(nil, nil, nil)
	require.NoError(t, err)
	log, sys := slog.New(slog.DiscardHandler), actor.New(actor.Options{})
	disk := stuckDisk{vfs.OS(t.TempDir()), make(chan struct{}), make(chan struct{})}
	loaded, signals := make(chan error), make(chan os.Signal)
	n := node.New(sys, cfg, node.Ports{Logger: log, Disk: disk, Loaded: func(err error) { loaded <- err }})
	require.NoError(t, <-loaded)
	sent := make(chan int, 1)
	go func() {
		signals <- syscall.SIGINT
		<-disk.asked
		for _, s := range []os.Signal{syscall.SIGTERM, syscall.SIGTERM, syscall.SIGINT} {
			signals <- s
		}
		sent <- 4
		signals <- syscall.SIGINT
	}()
	clock := time.Time{}
	now := func() time.Time {
		clock = clock.Add(echo)
		return clock
	}
	assert.Equal(t, exitHurried, (&process{log: log, node: n, loaded: loaded, now: now, signals: signals}).wait())
	select {
	case <-sent:
	default:
		assert.Fail(t, "an earlier signal ended the stop")
	}
	close(disk.free)
	sys.Stop()
}

// A terminal sends SIGINT to all processes of a command, and npm and others pass theirs on.
func TestAnEchoOfSIGINTDoesNotHurry(t *testing.T) {
	var i interrupts
	now := time.Now()
	assert.False(t, i.hurry(syscall.SIGINT, now))
	assert.False(t, i.hurry(syscall.SIGINT, now.Add(echo-1)))
	assert.True(t, i.hurry(syscall.SIGINT, now.Add(echo)))
}

func TestTheProgramTakesOverTheAppendOnlyFileOfRedisOnce(t *testing.T) {
	t.Chdir(".") // the program changes the working directory, and the test restores it
	dir := t.TempDir()
	file := filepath.Join(dir, "appendonly.aof")
	require.NoError(t, os.WriteFile(file, []byte("*2\r\n$6\r\nBF.ADD\r\n$1\r\nk\r\n"), 0o644))
	var out bytes.Buffer
	assert.Equal(t, exitUsage, run([]string{"--check", "--dir", dir}, nil, &out, &out))
	assert.Contains(t, out.String(), `appendonly.aof: offset 0: this server cannot run ["BF.ADD" "k"]`)

	require.NoError(t, os.WriteFile(file, []byte("*2\r\n$4\r\nINCR\r\n$1\r\nk\r\n"), 0o644))
	for _, want := range []string{"+OK\r\n:2\r\n", "+OK\r\n:3\r\n"} {
		p := startProgram(t, "--dir", dir)
		assert.Equal(t, want, p.ask("CONFIG SET appendonly yes", "INCR k", "SHUTDOWN NOSAVE"))
		<-p.ended
	}
}

// redisDump returns a dump as Redis writes it, in which a key of a database has the value 1.
func redisDump(t *testing.T, db int, key string) string {
	var file strings.Builder
	w := rdb.NewWriter(&file, true)
	_, err := w.Write(new(rdb.Encoder).AppendString(rdb.AppendSelect(rdb.AppendHeader(nil, rdb.Header{}), db), []byte(key), []byte("1"), 0))
	require.NoError(t, errors.Join(err, w.Finish()))
	return file.String()
}

// directory is the directory of a server that a test starts several times.
type directory struct {
	t    *testing.T
	path string
}

func newDirectory(t *testing.T) directory {
	t.Chdir(".") // the program changes the working directory, and the test restores it
	return directory{t, t.TempDir()}
}

// write writes a file. Its time is long ago, as after a copy.
func (d directory) write(name, text string) {
	name = filepath.Join(d.path, name)
	require.NoError(d.t, os.WriteFile(name, []byte(text), 0o644))
	require.NoError(d.t, os.Chtimes(name, time.Unix(1000, 0), time.Unix(1000, 0)))
}

func (d directory) read(name string) string {
	text, err := os.ReadFile(filepath.Join(d.path, name))
	require.NoError(d.t, err)
	return string(text)
}

// serve runs the server for one command and a last dump. It returns the reply and the log.
func (d directory) serve(command string, args ...string) (reply, log string) {
	p := startProgram(d.t, append([]string{"--dir", d.path}, args...)...)
	reply = p.ask(command, "SHUTDOWN SAVE")
	<-p.ended
	return reply, p.said.String()
}

// check returns the output of --check.
func (d directory) check(args ...string) string {
	var out bytes.Buffer
	run(append([]string{"--check", "--dir", d.path}, args...), nil, &out, &out)
	return out.String()
}

func TestADumpOfRedisBesideALogIsReportedAndKept(t *testing.T) {
	d := newDirectory(t)
	d.write("dump.rdb", redisDump(t, 0, "first"))
	p := startProgram(t, "--dir", d.path, "--appendonly", "yes")
	p.ask("SHUTDOWN NOSAVE")
	<-p.ended
	_, log := d.serve("PING")
	assert.NotContains(t, log, "Redis has written", "the log has the keys of this dump")
	assert.NoFileExists(t, filepath.Join(d.path, "dump.rdb.redis"))

	for _, kept := range []string{"dump.rdb.redis", "dump.rdb.redis.2"} {
		d.write("dump.rdb", redisDump(t, 0, kept))
		assert.Contains(t, d.check(), "Redis has written dump.rdb")
		_, log = d.serve("PING")
		assert.Contains(t, log, "Redis has written dump.rdb")
		assert.Equal(t, redisDump(t, 0, kept), d.read(kept))
	}
	assert.Equal(t, redisDump(t, 0, "dump.rdb.redis"), d.read("dump.rdb.redis"))
}

func TestADumpThatRedisWritesWhileTheServerRunsIsKept(t *testing.T) {
	d := newDirectory(t)
	p := startProgram(t, "--dir", d.path)
	d.write("dump.rdb", redisDump(t, 0, "later"))
	p.ask("SHUTDOWN SAVE")
	<-p.ended
	assert.Contains(t, p.said.String(), "dump.rdb.redis")
	assert.Equal(t, redisDump(t, 0, "later"), d.read("dump.rdb.redis"))
}

const incrementOld = "*2\r\n$4\r\nINCR\r\n$3\r\nold\r\n"

func TestWritesOfRedisAfterTheTakeoverAreReportedAtEachStart(t *testing.T) {
	simtest.Slow(t)
	for _, appendOnly := range []string{"yes", "no"} {
		d := newDirectory(t)
		d.write("appendonly.aof", incrementOld)
		d.serve("PING", "--appendonly", appendOnly)
		assert.NotContains(t, d.check(), "appendonly.aof")
		d.write("appendonly.aof", incrementOld+incrementOld)
		for range 2 {
			_, log := d.serve("PING")
			assert.Contains(t, log, "Redis has written appendonly.aof since")
		}
	}
}

func TestAppendOnlyKeysDoNotReturnAfterARestore(t *testing.T) {
	simtest.Slow(t)
	for dump, want := range map[string]string{redisDump(t, 0, "backup"): "*1\r\n$6\r\nbackup\r\n", "": "*0\r\n"} {
		d := newDirectory(t)
		d.write("appendonly.aof", incrementOld)
		d.serve("PING", "--appendonly", "yes")
		for _, name := range []string{"super", "log", "snap", "dump.rdb"} {
			require.NoError(t, os.RemoveAll(filepath.Join(d.path, name)))
		}
		if dump != "" {
			d.write("dump.rdb", dump)
		}
		keys, log := d.serve("KEYS *", "--appendonly", "yes")
		assert.Equal(t, want, keys)
		assert.Contains(t, log, "does not load appendonly.aof again")
	}
}

func TestCheckFindsKeysThatTheStartCannotLoad(t *testing.T) {
	fields, err := os.ReadFile("testdata/dumps/recent/redis-8.8-fieldttl.rdb")
	require.NoError(t, err)
	third := "*2\r\n$6\r\nSELECT\r\n$1\r\n3\r\n" + incrementOld
	for _, tt := range []struct{ file, text, args, want string }{
		{"dump.rdb", string(fields), "", "the settings are valid"},
		{"dump.rdb", "REDIS0014\xfe\x00\x1c\x05array\x00", "", "dump.rdb: rdb: offset"},
		{"dump.rdb", redisDump(t, 0, "k")[:20], "", "dump.rdb: rdb: offset"},
		{"dump.rdb", redisDump(t, 3, "k"), "--cluster", "the settings are valid"},
		{"dump.rdb", redisDump(t, 3, "k"), "--databases 2", "database 3, but the setting databases is 2"},
		{"dump.rdb", redisDump(t, 3, "k"), "", "the settings are valid"},
		{"appendonly.aof", third, "--cluster --databases 2", "database 3, but"},
		{"appendonly.aof", third + "*1\r\n$7\r\nFLUSHDB\r\n", "--cluster", "the settings are valid"},
	} {
		d := newDirectory(t)
		d.write(tt.file, tt.text)
		assert.Contains(t, d.check(strings.Fields(tt.args)...), tt.want)
	}
	d := newDirectory(t)
	d.serve("PING", "--appendonly", "yes")
	assert.Contains(t, d.check("--cluster"), "the log of a server that stands alone")
	assert.Contains(t, d.check("--appendonly", "no"), "the log of a server that stands alone")
	assert.Contains(t, d.check(), "the settings are valid")
}

func TestAMemberDoesNotStartWithoutItsPassword(t *testing.T) {
	simtest.Slow(t)
	d := newDirectory(t)
	secret := filepath.Join(d.path, "secret")
	d.write("secret", "the secret of the cluster")
	// serveUntil runs a member with a password until --check without one has a text.
	serveUntil := func(command, text string, args ...string) {
		p := startProgram(t, append([]string{"--dir", d.path, "--requirepass", "pw", "--shards", "1", "--shutdown-delay", "0"}, args...)...)
		p.ask("AUTH pw", command)
		assert.Eventually(t, func() bool { return strings.Contains(d.check(), text) }, 10*time.Second, 20*time.Millisecond)
		p.ask("AUTH pw", "SHUTDOWN NOSAVE")
		<-p.ended
	}
	for _, args := range [][]string{{"--cluster"}, {"--cluster-secret-file", secret}} {
		serveUntil("PING", "has had a password", args...)
		require.Contains(t, d.check(), `CONFIG SET requirepass ""`)
		var out bytes.Buffer
		assert.Equal(t, exitFailed, run([]string{"--port", "0", "--dir", d.path}, nil, &out, &out))
		assert.Contains(t, out.String(), "has had a password")
		assert.Contains(t, d.check("--requirepass", "another"), "the settings are valid")
		serveUntil(`CONFIG SET requirepass ""`, "the settings are valid", args...)
	}
}

func TestAPasswordWithoutEffectGivesAWarning(t *testing.T) {
	d := newDirectory(t)
	d.write("users.acl", "user default on nopass ~* +@all\n")
	for _, args := range [][]string{{"--aclfile", "users.acl"}, {"--user", "default on nopass ~* +@all"}} {
		assert.NotContains(t, d.check(args...), "requirepass has no effect")
		args = append(args, "--requirepass", "pw")
		assert.Contains(t, d.check(args...), "requirepass has no effect")
		_, log := d.serve("PING", args...)
		assert.Contains(t, log, "requirepass has no effect")
	}
}

func TestUsersOfValkeyAreAcceptedOrTheRuleIsNamed(t *testing.T) {
	d := newDirectory(t)
	for rules, want := range map[string]string{
		"on nopass sanitize-payload ~* &* alldbs +@all (~a alldbs +get)": "the settings are valid",
		"on nopass ~* resetdbs +@all":                                    "the settings are valid",
		"on >pw ~* db=0,x +@all":                                         "Syntax error in rule 4, 'db='",
		"on hidden ~*":                                                   "Syntax error in rule 2",
		"on >half hidden ~*":                                             "Syntax error in rule 3",
	} {
		d.write("users.acl", "user app "+rules)
		for _, out := range []string{d.check("--aclfile", "users.acl"), d.check("--user", "app "+rules)} {
			assert.Contains(t, out, want)
			assert.NotContains(t, out, "hidden")
		}
	}
}

// A directory that has a log needs no setting: the server continues with it.
func TestAServerAloneKeepsItsLog(t *testing.T) {
	dir := t.TempDir()
	for i, args := range [][]string{{"--appendonly", "yes"}, nil, nil} {
		p := startProgram(t, append([]string{"--dir", dir}, args...)...)
		assert.Equal(t, ":"+strconv.Itoa(i+1)+"\r\n", p.ask("INCR k", "SHUTDOWN NOSAVE"))
		<-p.ended
	}
	var out bytes.Buffer
	assert.Equal(t, exitFailed, run([]string{"--port", "0", "--dir", dir, "--appendonly", "no"}, nil, &out, &out))
	assert.Contains(t, out.String(), "start it with --appendonly yes")
}

// The server has a dump, or a log of its own. A replicated one takes over all databases and functions, and has them after a restart.
func TestAServerAloneBecomesReplicated(t *testing.T) {
	simtest.Slow(t)
	for _, keeps := range [][2]string{{"no", "SHUTDOWN SAVE"}, {"yes", "SHUTDOWN NOSAVE"}} {
		dir := t.TempDir()
		p := startProgram(t, "--dir", dir, "--appendonly", keeps[0])
		p.ask("INCR k", "SELECT 9", "SET k nine", `FUNCTION LOAD "#!lua name=l\nredis.register_function('f', function() return 7 end)"`, keeps[1])
		<-p.ended
		for _, count := range []string{":2", ":3"} {
			p = startProgram(t, "--dir", dir, "--replicated")
			assert.Equal(t, count+"\r\n+OK\r\n$4\r\nnine\r\n:7\r\n", p.ask("INCR k", "SELECT 9", "GET k", "FCALL f 0", "SHUTDOWN NOSAVE"), "appendonly %s", keeps[0])
			<-p.ended
		}
	}
}

// The process has ended while it deleted the log whose keys it had written to the dump.
func TestAnInterruptedHandOverIsCompleted(t *testing.T) {
	dir := t.TempDir()
	p := startProgram(t, "--dir", dir, "--appendonly", "yes")
	p.ask("INCR k", "SHUTDOWN SAVE")
	<-p.ended
	require.NoError(t, os.WriteFile(filepath.Join(dir, "handover"), nil, 0o644))
	require.NoError(t, os.RemoveAll(filepath.Join(dir, "snap")))
	p = startProgram(t, "--dir", dir, "--replicated")
	assert.Equal(t, ":2\r\n", p.ask("INCR k", "SHUTDOWN NOSAVE"))
	<-p.ended
	assert.NoFileExists(t, filepath.Join(dir, "handover"))
}

func TestWriteBehindNeedsNoSettingInADirectoryWithALog(t *testing.T) {
	simtest.Slow(t)
	for _, first := range [][]string{{"--appendonly", "yes"}, {"--cluster"}} {
		args := []string{"--dir", t.TempDir(), "--origin", "a:*", "http://127.0.0.1:1/$1", "write", "behind"}
		t.Chdir(".")
		var out bytes.Buffer
		require.Equal(t, exitUsage, run(append([]string{"--port", "0"}, args...), nil, &out, &out))
		assert.Contains(t, out.String(), `origin is "a:*" (flag --origin); write behind needs a log`)
		for _, more := range [][]string{first, nil} {
			p := startProgram(t, slices.Concat(args, more)...)
			assert.Contains(t, p.ask("CONFIG GET appendonly", "SHUTDOWN NOSAVE"), "yes")
			<-p.ended
		}
		assert.Equal(t, 0, run(append(args, "--check"), nil, &out, &out), out.String())
	}
}

func TestAServerThatCannotSaveSaysSoAtTheStart(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Chmod(dir, 0o500))
	if os.Geteuid() == 0 {
		dir = "/proc/self" // root may write everywhere else
	}
	p := startProgram(t, "--dir", dir, "--save", "3600 1")
	require.NoError(t, syscall.Kill(os.Getpid(), syscall.SIGTERM))
	<-p.ended
	assert.Contains(t, p.said.String(), "the server cannot save its keys")
	assert.Zero(t, p.status, "it has no keys to lose")
}

// TestMain runs the program itself if startProcess has started this process.
func TestMain(m *testing.M) {
	if os.Getenv("DUVA_TEST_PROCESS") != "" {
		_ = os.Unsetenv("DUVA_TEST_PROCESS")
		main()
	}
	os.Exit(m.Run())
}

// startProcess starts the program as a separate process, which can lose its terminal and the reader of its
// log.
func startProcess(t *testing.T, args ...string) (p *exec.Cmd, log io.ReadCloser, ask func(...string) string) {
	p = exec.Command(os.Args[0], append([]string{"--port", "0", "--save", "3600 1"}, args...)...)
	p.Env = append(os.Environ(), "DUVA_TEST_PROCESS=1")
	log, err := p.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, p.Start())
	t.Cleanup(func() { _ = p.Process.Kill() })
	return p, log, (&program{t: t, addr: listening(bufio.NewScanner(log))}).ask
}

// TestNoKeyIsLostByASignal sends the signals that arrive when a terminal closes, when logs are rotated,
// when a supervisor is impatient, and when the reader of the log dies.
func TestNoKeyIsLostByASignal(t *testing.T) {
	dir := t.TempDir()
	p, log, ask := startProcess(t, "--dir", dir)
	assert.Equal(t, "+OK\r\n", ask("SET k v"))
	for _, s := range []os.Signal{syscall.SIGHUP, syscall.SIGPIPE, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGALRM} {
		require.NoError(t, p.Process.Signal(s))
		assert.Equal(t, "$1\r\nv\r\n", ask("GET k"), "after %s", s)
	}
	require.NoError(t, log.Close())
	assert.Equal(t, "+OK\r\n+OK\r\n$1\r\nv\r\n", ask("SAVE", "SET l w", "GET k"), "the server must work although nobody reads the line about the dump")
	require.NoError(t, p.Process.Signal(syscall.SIGTERM))
	_ = p.Process.Signal(syscall.SIGTERM)
	assert.NoError(t, p.Wait())
	after := startProgram(t, "--dir", dir)
	assert.Equal(t, "$1\r\nv\r\n$1\r\nw\r\n", after.ask("GET k", "GET l", "SHUTDOWN NOSAVE"))
	<-after.ended
}

// deployed returns the settings in a file of .deploy, as variables of the environment.
func deployed(t *testing.T, file, setting string) (env []string) {
	text, err := os.ReadFile(filepath.Join(".deploy", file))
	require.NoError(t, err)
	values := map[string]string{} // the last node's, if they differ
	for _, m := range regexp.MustCompile(setting).FindAllStringSubmatch(string(text), -1) {
		values[m[1]] = regexp.MustCompile(`\$\(\w+\)`).ReplaceAllString(m[2], "name")
	}
	require.NotEmpty(t, values, file)
	for name, value := range values {
		env = append(env, name+"="+value)
	}
	return env
}

func TestDeploymentFilesHaveValidSettings(t *testing.T) {
	noFile := func(string) ([]byte, error) { return nil, nil }
	password := func(string) ([]byte, error) { return []byte("s3cret\n"), nil }
	for file, setting := range map[string]string{
		"Dockerfile":      `\b(DUVA_\w+)="(.*)"`,
		"compose.yaml":    `\b(DUVA_\w+): "?([^"}\s]+)`,
		"kubernetes.yaml": `name: (DUVA_\w+), value: "(.*)"`,
	} {
		env := deployed(t, file, setting)
		cfg, err := config.Load(nil, env, password)
		require.NoError(t, err, "%s: %q", file, env)
		assert.Empty(t, cfg.Warnings, file)
	}
	unit, err := os.ReadFile(".deploy/duva.service")
	require.NoError(t, err)
	line := regexp.MustCompile(`(?m)^ExecStart=\S+ (.*)`).FindSubmatch(unit)
	require.NotNil(t, line)
	_, err = config.Load(strings.Fields(string(line[1])), nil, noFile)
	assert.NoError(t, err)
}

func TestAlertsAndDashboardNameMetricsOfTheServer(t *testing.T) {
	simtest.Slow(t)
	port := porttest.Free(t, 1)[0]
	_, log, _ := startProcess(t, "--cluster", "--dir", t.TempDir(), "--http-port", strconv.Itoa(port),
		"--origin", "page:*", "http://"+porttest.Address(port)+"/$1") // without one, there are no metrics of origins
	go func() { _, _ = io.Copy(io.Discard, log) }()
	body := func(reply *http.Response, err error) string {
		require.NoError(t, err)
		defer reply.Body.Close()
		text, err := io.ReadAll(reply.Body)
		require.NoError(t, err)
		return string(text)
	}
	web := "http://default:any@" + porttest.Address(port) // only requests with a user may change something
	answer := ""
	for end := time.Now().Add(time.Minute); !strings.Contains(answer, `"OK"`); { // the shards of a new cluster may have no leaders yet
		require.True(t, time.Now().Before(end), answer)
		commands := strings.NewReader(`{"commands": [["SET", "k", "v"], ["NOSUCHCOMMAND"]]}`)
		answer = body(http.Post(web+"/api/run", "application/json", commands))
	}
	metrics := body(http.Get(web + "/metrics"))
	for _, file := range []string{"alerts.yaml", "dashboard.json"} {
		text, err := os.ReadFile(filepath.Join(".deploy", file))
		require.NoError(t, err)
		names := regexp.MustCompile(`\b(redis|duva)_\w+`).FindAllString(string(text), -1)
		assert.NotEmpty(t, names, file)
		for _, name := range names {
			family := regexp.MustCompile(`_(bucket|sum|count)$`).ReplaceAllString(name, "")
			assert.Contains(t, metrics, "\n# TYPE "+family+" ", file)
		}
	}
}
