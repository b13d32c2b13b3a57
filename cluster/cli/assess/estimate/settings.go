package estimate

import (
	"regexp"
	"slices"
	"strings"

	"duva/config"
)

// The Redis settings that an application can notice, apart from the memory limit, eviction policy and persistence. All
// other settings concern the machine, replication or Redis internals.
var (
	// keptSettings are supported by Duva, with the same defaults as in Redis.
	keptSettings = strings.Fields(`notify-keyspace-events timeout tcp-keepalive proto-max-bulk-len
		client-query-buffer-limit client-output-buffer-limit maxmemory-clients maxmemory-samples lfu-log-factor
		lfu-decay-time hz tracking-table-max-keys stop-writes-on-bgsave-error acl-pubsub-default
		hash-max-listpack-entries hash-max-listpack-value set-max-intset-entries set-max-listpack-entries
		set-max-listpack-value zset-max-listpack-entries zset-max-listpack-value hll-sparse-max-bytes
		stream-node-max-entries stream-idmp-duration stream-idmp-maxsize bf-error-rate bf-initial-size
		cf-initial-size cf-bucket-size cf-max-iterations cf-expansion-factor cf-max-expansions ts-retention-policy
		ts-duplicate-policy ts-chunk-size-bytes ts-ignore-max-time-diff ts-ignore-max-val-diff ts-compaction-policy
		search-default-dialect slowlog-log-slower-than slowlog-max-len latency-monitor-threshold`)

	// namedSettings have no effect in Duva, or need the operator's decision, so the report only mentions them.
	namedSettings = strings.Fields(`maxclients min-replicas-to-write busy-reply-threshold locale-collate
		list-max-listpack-size stream-node-max-bytes lazyexpire-nested-arbitrary-keys bf-expansion-factor
		extended-redis-compatibility replica-read-only replica-serve-stale-data cluster-require-full-coverage
		cluster-allow-reads-when-down cluster-allow-pubsubshard-when-down cluster-preferred-endpoint-type
		unixsocket aclfile tls-auth-clients-user protected-mode enable-debug-command`)
)

// SettingNames returns the settings to fetch for Source.Settings, except save.
func SettingNames() []string {
	return slices.Concat([]string{"appendfsync", "databases"}, keptSettings, namedSettings)
}

// A value from a server may reach the user's shell only if it matches one of these.
var (
	plainValue    = regexp.MustCompile(`^[\w.-]+$`)
	quotableValue = regexp.MustCompile(`^[\w.$%:; -]*$`)
)

// changedSettings returns the settings that differ from their defaults: as shell-quoted flags if Duva can keep them,
// and otherwise as names with their values.
func (s *Source) changedSettings() (flags, named []string) {
	for _, name := range slices.Concat(keptSettings, namedSettings) {
		value, known := s.Settings[name]
		usual, _ := shownWith(name)
		if name == "maxclients" { // unlike Redis, Duva has no limit by default
			usual = "10000"
		}
		if !known || strings.EqualFold(value, usual) {
			continue
		}
		var shown string
		kept := slices.Contains(keptSettings, name) && quotableValue.MatchString(value)
		if kept {
			shown, kept = shownWith(name, "--"+name, value)
		}
		switch {
		case !kept:
			named = append(named, name+" "+printable(value))
		case shown == usual: // just another spelling of the default
		case plainValue.MatchString(value):
			flags = append(flags, "--"+name, value)
		default:
			flags = append(flags, "--"+name, "'"+value+"'")
		}
	}
	return flags, named
}

// shownWith returns what CONFIG GET would show for a setting if the server were started with flags. valid is false if
// the server would reject or ignore the flags.
func shownWith(name string, flags ...string) (value string, valid bool) {
	cfg, err := config.LoadFrom(flags, nil, config.Files{})
	if err != nil || len(cfg.Warnings) > 0 {
		return "", false
	}
	return cfg.Get(nil, name)[0].Value, true // name has no wildcards, so no matcher is needed
}
