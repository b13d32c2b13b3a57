package config

// ClientHostname returns the host name that clients should use for this node, or "" if they should use the address at
// which other nodes reach it.
func (c *Config) ClientHostname() string {
	if c.endpointType != "hostname" {
		return ""
	}
	return c.announceHostname
}

// warnOfEndpoints warns about host name announcement settings that have no effect. They are not errors, because Redis
// starts with them too.
func (l *loader) warnOfEndpoints() {
	switch c := l.config; {
	case c.endpointType == "unknown-endpoint":
		l.warn("cluster-preferred-endpoint-type unknown-endpoint is treated as ip; " +
			"if clients can only reach a load balancer, set redirect forward")
	case c.endpointType == "hostname" && c.announceHostname == "":
		l.warn("cluster-preferred-endpoint-type hostname has no effect without cluster-announce-hostname")
	case c.endpointType != "hostname" && c.announceHostname != "":
		l.warn("cluster-announce-hostname has no effect without cluster-preferred-endpoint-type hostname")
	}
}
