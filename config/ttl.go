package config

import (
	"slices"
	"strings"
	"time"
)

// ttlMeaning explains the ttl setting to a user who has mistaken it for the TTL of keys.
const ttlMeaning = "ttl does not expire keys: it is how long a cluster waits before it considers a silent node dead. " +
	"To expire keys, use EXPIRE or SET with EX. For an origin, put ttl after its URL without dashes, as in ttl 30s"

// noteTTL records the clues for TTLWarning. A user who also sets the heartbeat interval, hf, is assumed to know what
// ttl means.
func (l *loader) noteTTL(flags []assignment) {
	source := l.given[lookup("ttl")]
	if source != "flag --ttl" && source != "DUVA_TTL" || l.given[lookup("hf")] != "" {
		return
	}
	if l.config.TTL < 3*l.config.Heartbeat { // the resulting error already explains ttl
		return
	}
	i := slices.IndexFunc(flags, func(a assignment) bool { return a.source == source })
	afterOrigin := i > 0 && flags[i-1].source == "flag --origin"
	likeOption := afterOrigin && strings.HasSuffix(strings.Join(flags[i].words, ""), "s") // an origin's ttl has a unit
	l.config.ttlSource = source
	l.config.ttlForKeys = likeOption || l.config.TTL >= time.Minute
}

// TTLWarning returns a warning if --ttl or DUVA_TTL was probably meant for keys, and otherwise "". member says whether
// the server is a cluster node, according to its settings or its data directory.
func (c *Config) TTLWarning(member bool) string {
	if c.ttlSource == "" || member && !c.ttlForKeys {
		return ""
	}
	return c.ttlSource + ": " + ttlMeaning
}
