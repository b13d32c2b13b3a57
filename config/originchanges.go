package config

import "strings"

// noteOriginChanges tells --check how an origin behaves differently than in 1.1.0.
func (c *Config) noteOriginChanges(o *Origin) {
	if o.Stale == 0 && !o.Unchecked {
		c.NoteChange("origin %s does not serve expired or invalidated values during an outage; add `stale 1h` to keep "+
			"serving them", o.Pattern)
		if c.Member() {
			c.NoteChange("origin %s has no stale option, so a cluster reports settings-differ until every node is "+
				"upgraded; to avoid that, add the option on all nodes first", o.Pattern)
		}
	}
	if strings.HasPrefix(strings.ToLower(o.URL), "http") {
		c.NoteChange("origin %s gets one request per read for responses with no-store, no-cache, private or an "+
			"expired lifetime, and only reads and write-through can use them; if the service sends those, have it "+
			"send max-age instead, or raise connections", o.Pattern)
	}
	if o.redis.movedDatabase {
		c.NoteChange("origin %s uses the database in its URL's parameter, but 1.1.0 read and wrote database 0; move "+
			"those keys and run ORIGIN STALE, or remove the parameter to stay with database 0", o.Pattern)
	}
	if o.redis.movedTLS {
		c.NoteChange("origin %s connects with TLS, as its URL's parameter asks; remove the parameter if the server "+
			"has no TLS, and consider changing the password, which 1.1.0 sent in plaintext", o.Pattern)
	}
}
