package config

// The values of dump-format. Redis and Valkey store the deadlines of fields in different forms, and neither loads that of the other.
const (
	FormatRedis  = "redis"
	FormatValkey = "valkey"
)
