package typeconfig

// Settings holds the effective values of the settings. Commands share one Settings, and must not modify it.
type Settings struct {
	Bloom  Bloom
	Cuckoo Cuckoo
	Series Series
}

// Bloom holds the parameters for Bloom filters that are created without options.
type Bloom struct {
	Rate     float64 // bf-error-rate
	Capacity int64   // bf-initial-size
}

// Cuckoo holds the parameters for cuckoo filters that are created without options, and a limit for all of them.
type Cuckoo struct {
	InitialSize   int64 // cf-initial-size
	BucketSize    int64 // cf-bucket-size
	MaxIterations int64 // cf-max-iterations
	Expansion     int64 // cf-expansion-factor
	MaxExpansions int64 // cf-max-expansions; checked whenever a filter grows
}

// Series holds the parameters for time series that are created without options.
type Series struct {
	Retention   int64       // ts-retention-policy, in milliseconds
	ChunkBytes  int64       // ts-chunk-size-bytes
	Duplicates  string      // ts-duplicate-policy; one of DuplicatePolicies
	IgnoreTime  int64       // ts-ignore-max-time-diff, in milliseconds
	IgnoreValue float64     // ts-ignore-max-val-diff
	Compactions Compactions // ts-compaction-policy
}

// DuplicatePolicies lists the values of ts-duplicate-policy.
var DuplicatePolicies = []string{"block", "last", "first", "min", "max", "sum"}

var defaults = Settings{
	Bloom:  Bloom{Rate: 0.01, Capacity: 100},
	Cuckoo: Cuckoo{InitialSize: 1024, BucketSize: 2, MaxIterations: 20, Expansion: 1, MaxExpansions: 32},
	Series: Series{ChunkBytes: 4096, Duplicates: "block"},
}

// Defaults returns Redis's defaults. Log entries don't record these values, so they can never change.
func Defaults() *Settings { return &defaults }

// IsDefault reports whether all settings have their default values.
func (s *Settings) IsDefault() bool {
	return s.Bloom.IsDefault() && s.Cuckoo.IsDefault() && s.Series.IsDefault()
}

// IsDefault reports whether all settings for Bloom filters have their default values.
func (b *Bloom) IsDefault() bool { return *b == defaults.Bloom }

// IsDefault reports whether all settings for cuckoo filters have their default values.
func (c *Cuckoo) IsDefault() bool { return *c == defaults.Cuckoo }

// IsDefault reports whether all settings for time series have their default values.
func (s *Series) IsDefault() bool {
	d := &defaults.Series
	return s.Retention == d.Retention && s.ChunkBytes == d.ChunkBytes && s.Duplicates == d.Duplicates &&
		s.IgnoreTime == d.IgnoreTime && s.IgnoreValue == d.IgnoreValue && len(s.Compactions) == 0
}
