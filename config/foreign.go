package config

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// foreignSetting is a setting of Redis 7.0 to 8.8 or Valkey 9.1 that Duva does not have. Files, flags and variables may give it, and the
// server skips it, with a warning unless it has its stock value.
type foreignSetting struct {
	Setting       // has Name, Aliases, Kind and Default; Runtime is false if CONFIG GET and SET do not know it
	promises bool // another value than the default promises something that Duva does not do
}

// The lists have the names of each setting, separated by commas, and its default in Redis. The default also shows the kind of the value:
// yes or no, a number, memory with the unit b, or any text, in which + stands for a blank.
const (
	// harmlessSettings tune parts of Redis that Duva does not have. CONFIG SET stores their values and CONFIG GET returns them, because
	// frameworks and operators send these commands.
	harmlessSettings = `
	active-defrag-cycle-max=25 active-defrag-cycle-min=1 active-defrag-cycle-us=500 active-defrag-ignore-bytes=104857600b
	active-defrag-max-scan-fields=1000 active-defrag-threshold-lower=10 active-defrag-threshold-upper=100 active-expire-effort=1
	activedefrag=no activerehashing=yes aof-disable-auto-gc=no aof-load-corrupt-tail-max-size=0b
	aof-rewrite-incremental-fsync=yes aof-timestamp-enabled=no aof-use-rdb-preamble=yes array-slice-size=4096 array-sparse-kmax=10
	array-sparse-kmin=5 auto-aof-rewrite-min-size=67108864b auto-aof-rewrite-percentage=100
	busy-reply-threshold,lua-time-limit=5000 cluster-allow-pubsubshard-when-down=yes cluster-allow-reads-when-down=no
	cluster-allow-replica-migration=yes cluster-announce-human-nodename= cluster-blacklist-ttl=60 cluster-compatibility-sample-ratio=0
	cluster-config-save-behavior=sync cluster-link-sendbuf-limit=0b cluster-manual-failover-timeout=5000 cluster-migration-barrier=1
	cluster-node-timeout=15000 cluster-replica-validity-factor,cluster-slave-validity-factor=10 cluster-require-full-coverage=yes
	cluster-slot-migration-handoff-max-lag-bytes=1048576b cluster-slot-migration-log-max-len=1000
	cluster-slot-migration-write-pause-timeout=10000 cluster-slot-stats-enabled=no crash-log-enabled=yes crash-memcheck-enabled=yes
	dual-channel-replication-enabled=no dynamic-hz=yes extended-redis-compatibility=no ignore-warnings= jemalloc-bg-thread=yes
	key-memory-histograms=no lazyfree-lazy-eviction=no lazyfree-lazy-expire=no lazyfree-lazy-server-del=no lazyfree-lazy-user-del=no
	lazyfree-lazy-user-flush=no list-compress-depth=0 list-max-listpack-size,list-max-ziplist-size=-2 locale-collate=
	log-timestamp-format=legacy lookahead=16 masterauth,primaryauth= masteruser,primaryuser= max-new-connections-per-cycle=10
	max-new-tls-connections-per-cycle=1 maxmemory-eviction-tenacity=10 min-replicas-max-lag,min-slaves-max-lag=10
	no-appendfsync-on-rewrite=no oom-score-adj-values=0+200+800
	prefetch-batch-max-size=16 proc-title-template= propagation-error-behavior=ignore
	rdb-save-incremental-fsync=yes rdb-version-check=strict repl-disable-tcp-nodelay=no
	repl-diskless-load=disabled repl-diskless-sync=yes repl-diskless-sync-delay=5 repl-diskless-sync-max-replicas=0
	repl-ping-replica-period,repl-ping-slave-period=10 repl-timeout=60 replica-announce-ip,slave-announce-ip=
	replica-announce-port,slave-announce-port=0 replica-announced=yes replica-full-sync-buffer-limit=0b
	replica-ignore-disk-write-errors=no replica-ignore-maxmemory,slave-ignore-maxmemory=yes replica-lazy-flush,slave-lazy-flush=no
	replica-priority,slave-priority=100 replica-read-only,slave-read-only=yes replica-serve-stale-data,slave-serve-stale-data=yes
	sanitize-dump-payload=clients shutdown-timeout=10
	slot-migration-max-failover-repl-bytes=0 stream-node-max-bytes=4096b
	tls-auto-reload-interval=0 tls-session-cache-size=20480 tls-session-cache-timeout=300 tls-session-caching=yes
	lazyexpire-nested-arbitrary-keys=yes
	rdb-del-sync-files=no tls-dh-params-file= ts-encoding=compressed ts-libmr-protocol=INTERNAL ts-num-threads=3
	vset-force-single-threaded-execution=no`

	// promisingSettings protect data or access, or choose addresses. CONFIG SET accepts only their defaults.
	// Startup skips other values with a warning, except those of unsupportedProtections.
	promisingSettings = `
	bind-source-addr= cluster-announce-bus-port=0 cluster-announce-client-ipv4= cluster-announce-client-ipv6=
	cluster-announce-client-port=0 cluster-announce-client-tls-port=0 cluster-announce-tls-port=0
	cluster-replica-no-failover,cluster-slave-no-failover=no import-mode=no
	oom-score-adj=no
	bf-expansion-factor=2`

	// startSettings concern the process, are for tests of Redis, are obsolete, or tune KeyDB. CONFIG
	// GET and SET do not know them.
	startSettings = `
	always-show-logo aof-rewrite-cpulist bgsave-cpulist bio-cpulist cluster-config-file cluster-databases cluster-message-gossip-perc
	cluster-ping-interval cluster-slot-migration-max-archived-tasks cluster-slot-migration-sync-buffer-drain-timeout debug-context disable-thp
	enable-debug-assert enable-module-command enable-protected-configs events-per-io-thread hash-seed io-threads-always-active
	io-threads-do-reads list-max-ziplist-entries list-max-ziplist-value
	loading-process-events-interval-bytes loadmodule lua-enable-deprecated-api lua-enable-insecure-api lua-replicate-commands
	min-io-threads-avoid-copy-reply min-string-size-avoid-copy-reply min-string-size-avoid-copy-reply-threaded mptcp
	pidfile rdb-key-save-delay rdma-bind rdma-completion-vector rdma-port rdma-rx-size repl-mptcp repl-rdb-channel
	server-cpulist set-proc-title socket-mark-id supervised syslog-enabled syslog-facility syslog-ident use-exit-on-panic
	watchdog-period
	aof-load-broken aof-load-broken-max-size client-default-resp gopher-enabled req-res-logfile tracking-table-max-fill
	min-clients-per-thread replica-weighting-factor server-thread-affinity server-threads`
)

// foreign has the settings of the three lists, in their order.
var foreign = slices.Concat(parseForeign(harmlessSettings, false), parseForeign(promisingSettings, true), parseForeign(startSettings, false))

// parseForeign parses one of the lists.
func parseForeign(list string, promises bool) (all []*foreignSetting) {
	for entry := range strings.FieldsSeq(list) {
		list, value, known := strings.Cut(entry, "=")
		names := strings.Split(list, ",")
		s := Setting{Name: names[0], Aliases: names[1:], Kind: Text, Default: strings.ReplaceAll(value, "+", " "), Runtime: known, Max: math.MaxInt64}
		digits, inBytes := strings.CutSuffix(value, "b")
		switch _, number := parseInt(digits); {
		case value == "yes" || value == "no":
			s.Kind = YesNo
		case number && inBytes:
			s.Kind, s.Default = Memory, digits
		case number:
			s.Kind, s.Min = Number, math.MinInt64
		case IsSecret(s.Name):
			s.Kind = Secret
		}
		all = append(all, &foreignSetting{s, promises})
	}
	return all
}

// IsSecret reports whether the value of a setting may have a password. The setting may be one that only Redis has.
func IsSecret(name string) bool {
	return slices.Contains([]string{"requirepass", "origin", "masterauth", "primaryauth", "tls-key-file-pass", "tls-client-key-file-pass"}, strings.ToLower(name))
}

// foreignNamed maps each name to its setting.
var foreignNamed = func() map[string]*foreignSetting {
	m := map[string]*foreignSetting{}
	for _, f := range foreign {
		for _, name := range f.Names() {
			m[name] = f
		}
	}
	return m
}()

func lookupForeign(name string) *foreignSetting { return foreignNamed[canonical(name)] }

// canonical returns a name of a setting as the tables spell it.
func canonical(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "-")) }

// text returns the value for CONFIG GET.
func (f *foreignSetting) text(c *Config) string {
	if value, given := c.foreignValues[f.Name]; given {
		return value
	}
	return f.Default
}

// stockValues matches the lines of the configuration files that Redis, Valkey and their packages ship, as far as they
// differ from the defaults in the lists.
var stockValues = regexp.MustCompile(`^(always-show-logo no|(set-proc-title|disable-thp) yes|` +
	`(lazyfree-lazy-.*|replica-lazy-flush) yes|proc-title-template \{title} \{listen-addr} \{server-mode}|` +
	`pidfile .*/(redis|valkey)(-server|_6379)?\.pid)$`)

// isStock reports whether the setting has a value that the user has not chosen. Ignoring it needs no warning.
func (f *foreignSetting) isStock(c *Config) bool {
	return f.text(c) == f.Default || stockValues.MatchString(f.Name+" "+f.text(c))
}

const maxForeignBytes = 4096 // of a value; longer ones are refused

// put stores a value in c, or returns the reason why it is refused. It does not change the Config from which c was copied.
func (f *foreignSetting) put(c *Config, text string) error {
	value, err := f.parse([]string{text})
	if err != nil {
		return err
	}
	switch v := value.(type) {
	case int64:
		text = strconv.FormatInt(v, 10)
	case bool:
		text = strings.ToLower(text)
	}
	switch {
	case len(text) > maxForeignBytes:
		return fmt.Errorf("argument must be at most %d bytes", maxForeignBytes)
	case f.promises && !strings.EqualFold(text, f.Default):
		return fmt.Errorf("Duva does not have this feature of Redis, so the value can only be %q", f.Default)
	}
	values := map[string]string{}
	maps.Copy(values, c.foreignValues)
	values[f.Name], c.foreignValues = text, values
	return nil
}

// RedisClusterFile returns cluster-config-file, in which Redis lists the nodes of its cluster. A relative name begins
// at Dir.
func (c *Config) RedisClusterFile() string {
	return cmp.Or(c.foreignValues["cluster-config-file"], "nodes.conf")
}
