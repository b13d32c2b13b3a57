// Package estimate does the calculations for --assess. It samples the keys of a Redis, measures the sample in the real
// storage engine, and writes the report.
//
//	survey := estimate.NewSurvey(source)
//	survey.Add(key)                        // for each key whose size the caller knows
//	for _, key := range survey.Sample() {
//		key.Value = ...                    // from a payload, or from a Builder
//	}
//	result, err := survey.Estimate()
//	text := result.Report(commands, cores)
//
// # Files
//
//	source.go     what a server reports in INFO
//	survey.go     the sizes of all keys, or of a random subset
//	sample.go     chooses the keys to read
//	reconcile.go  memory that the survey does not account for, and where to look for it
//	value.go      a value, or parts of a huge one
//	excerpt.go    parts of a huge array, time series or vector set
//	file.go       the survey of an RDB file
//	gauge.go      the survey of the keys being restored into a running server
//	engine.go     measures values and tables in a keyspace
//	estimate.go   extrapolates to all keys
//	prefixes.go   the report's rows
//	obstacles.go  incompatibilities
//	settings.go   the Redis settings to keep or mention
//	plan.go       the recommended settings, RAM and disk
//	report.go     the report's text
//
// # Design
//
// A uniform sample misses the few keys that often use most of the memory. So a key's probability of being sampled grows
// with its size, and the estimate divides by that probability.
//
// The memory of the sample's keyspace cannot simply be scaled up. Dictionaries exist only once, and the hash table's
// bytes per key vary by a factor of two with the number of keys. So values, dictionaries and tables are measured
// separately.
package estimate
