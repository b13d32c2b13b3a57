// Package estimate is the core of --assess. It chooses a sample of the keys of a Redis, measures it in the real engine,
// and writes the report.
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
//	source.go     what a server says about itself in INFO
//	survey.go     the sizes of all keys, or of a random part of them
//	sample.go     which keys are read
//	reconcile.go  the memory that the survey does not explain, and where to look for it
//	value.go      a value, or parts of a huge one
//	file.go       the survey of an RDB file
//	gauge.go      the same for the keys of a restore
//	engine.go     measures values and tables in a keyspace
//	estimate.go   extrapolates to all keys
//	prefixes.go   the rows of the report
//	obstacles.go  what would not work
//	plan.go       the settings, the RAM and the disk
//	report.go     the text
//
// # Design
//
// A uniform sample misses the few keys that often have most of the memory. So a key's chance grows with its size, and
// the estimate divides by that chance.
//
// The memory of the sample's keyspace cannot simply be multiplied. Dictionaries exist only once, and the bytes of the
// hash table for each key vary twofold with the number of keys. So these three are measured apart.
package estimate
