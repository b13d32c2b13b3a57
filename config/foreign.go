package config

import "strings"

// foreign holds the settings of redis-server 7.0 that Duva does not have. Skipping them does no harm, so a command
// line written for redis-server starts Duva too, with a warning for each. The settings in unsafe are not here.
var foreign = strings.Fields(`
	active-defrag-cycle-max active-defrag-cycle-min active-defrag-ignore-bytes
	active-defrag-max-scan-fields active-defrag-threshold-lower active-defrag-threshold-upper active-expire-effort
	activedefrag activerehashing always-show-logo aof-disable-auto-gc aof-load-truncated
	aof-rewrite-incremental-fsync aof-timestamp-enabled aof-use-rdb-preamble aof_rewrite_cpulist appenddirname
	appendfilename auto-aof-rewrite-min-size auto-aof-rewrite-percentage bgsave_cpulist bind-source-addr bio_cpulist
	busy-reply-threshold cluster-allow-pubsubshard-when-down cluster-allow-reads-when-down
	cluster-allow-replica-migration cluster-announce-bus-port cluster-announce-hostname cluster-announce-tls-port
	cluster-config-file cluster-link-sendbuf-limit cluster-migration-barrier cluster-node-timeout
	cluster-preferred-endpoint-type cluster-replica-no-failover cluster-replica-validity-factor
	cluster-require-full-coverage cluster-slave-no-failover cluster-slave-validity-factor crash-log-enabled
	crash-memcheck-enabled disable-thp dynamic-hz enable-module-command enable-protected-configs
	ignore-warnings io-threads-do-reads jemalloc-bg-thread lazyfree-lazy-eviction
	lazyfree-lazy-expire lazyfree-lazy-server-del lazyfree-lazy-user-del lazyfree-lazy-user-flush
	list-compress-depth list-max-listpack-size list-max-ziplist-size lua-time-limit masterauth masteruser
	maxmemory-eviction-tenacity min-replicas-max-lag min-replicas-to-write min-slaves-max-lag min-slaves-to-write
	no-appendfsync-on-rewrite oom-score-adj oom-score-adj-values pidfile proc-title-template
	propagation-error-behavior rdb-del-sync-files rdb-save-incremental-fsync repl-backlog-size repl-backlog-ttl
	repl-disable-tcp-nodelay repl-diskless-load repl-diskless-sync repl-diskless-sync-delay
	repl-diskless-sync-max-replicas repl-ping-replica-period repl-ping-slave-period repl-timeout replica-announce-ip
	replica-announce-port replica-announced replica-ignore-disk-write-errors replica-ignore-maxmemory
	replica-lazy-flush replica-priority replica-read-only replica-serve-stale-data sanitize-dump-payload
	server_cpulist set-proc-title shutdown-on-sigint shutdown-on-sigterm shutdown-timeout
	slave-announce-ip slave-announce-port slave-ignore-maxmemory slave-lazy-flush slave-priority slave-read-only
	slave-serve-stale-data socket-mark-id stream-node-max-bytes stream-node-max-entries supervised syslog-enabled
	syslog-facility syslog-ident tls-ca-cert-dir tls-client-cert-file tls-client-key-file tls-client-key-file-pass
	tls-cluster tls-dh-params-file tls-key-file-pass tls-replication tls-session-cache-size
	tls-session-cache-timeout tls-session-caching`)
