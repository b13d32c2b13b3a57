package config

import (
	"fmt"
	"strconv"
)

const (
	minReplicas = "min-replicas-to-write"

	// fencingReplicas exceeds the maximum replication-factor, so no write can ever reach that many replicas.
	fencingReplicas = 10
)

// RefusesWrites reports whether min-replicas-to-write stops all writes.
func (c *Config) RefusesWrites() bool { return c.MinReplicas >= fencingReplicas }

// IsMinReplicas reports whether name is min-replicas-to-write or an alias for it.
func IsMinReplicas(name string) bool { return lookup(name) == lookup(minReplicas) }

// unkeptReplicas returns a Fault if min-replicas-to-write promises more replicas than a write actually waits for. A
// value that refuses all writes is allowed.
func (c *Config) unkeptReplicas() []Fault {
	factor := c.FirstFactor(len(c.Join))
	if c.MinReplicas == 0 || c.RefusesWrites() || c.Member() && c.MinReplicas <= (factor-1)/2 {
		return nil
	}
	return []Fault{{Setting: minReplicas, Value: strconv.Itoa(c.MinReplicas), Problem: fmt.Sprintf(
		"a write waits only for the majority of a cluster: remove this setting, run a cluster whose "+
			"replication-factor is more than twice as large, or use %d or more to refuse all writes", fencingReplicas)}}
}
