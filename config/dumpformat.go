package config

// The values of dump-format. Redis and Valkey store hash field TTLs in different formats, and neither can load the
// other's.
const (
	FormatRedis  = "redis"
	FormatValkey = "valkey"
)
