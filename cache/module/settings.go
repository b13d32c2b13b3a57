package module

import "duva/cache/typeconfig"

type (
	// Settings holds the server's settings that affect writes.
	Settings = typeconfig.Settings

	// Compaction is a rule of ts-compaction-policy.
	Compaction = typeconfig.Compaction
)

// DefaultSettings returns the settings of a server that sets none. The caller must not modify them.
func DefaultSettings() *Settings { return typeconfig.Defaults() }
