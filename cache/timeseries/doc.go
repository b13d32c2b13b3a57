// Package timeseries implements time series, which are compatible with those of RedisTimeSeries 8.8: their storage,
// their compaction rules, range queries, and the commands that name their keys.
//
// # Format
//
// A series is a [types.Map]. Its entries are a stored format, and numbers in them are little-endian.
//
//	key                     value
//	0                       labels   | length u | name | length u | value | for each label
//	1                       the key of the source, if the series is a rule's destination
//	2                       rules    one after the other
//	3 + first timestamp     a sealed block of up to 256 samples: see package block
//	module.HeadKey          head
//
//	head    | tail samples 2 | duplicate policy 1 | flags 1 | chunk size 4 | newest sample 16 | retention 8 |
//	        | IGNORE's time 8 | IGNORE's value 8 | sealed samples 8 | sealed bytes 8 | tail |
//	tail    | timestamp 8 | value 8 | for each sample, and then zeros that later samples replace
//	rule    | length of the destination 4 | aggregator 1 | duration 8 | alignment 8 | start of the open bucket 8 |
//	        | accumulator 14 x 8 | destination |
//
// u is an unsigned varint, and a number is a size in bytes. The first three entries are left out if they are empty.
//
// The tail holds the newest samples, and is empty only if the series is. Appending to it changes the head in place. It
// grows in steps, so that a small series is small. When it overflows, its oldest 256 samples are sealed in a block. Any
// other change decodes one block or the tail, and stores it again. TS.MADD does that once for consecutive samples of a
// series without rules that belong in the same block.
//
// # Retention
//
// A sample is hidden as soon as it is older than the newest one by more than the retention. Hidden samples are freed
// when the tail next grows, and before any change that could reveal them.
//
// # Rules
//
// A rule is stored in its source, and is valid only while its destination names that source. Commands check this
// whenever they need the other key, so deleting or replacing a key needs no code here.
//
// # Replicas
//
// Results must have the same bits on all CPUs. So each product is converted explicitly, which stops the compiler from
// fusing it with a sum, and NaNs are made canonical before they are stored.
//
// # Design
//
// The tail could be compressed as well, as in Redis. It would take a third of the memory, but a late sample or a query
// for recent samples would have to decode it from its start. CHUNK_SIZE is stored for TS.INFO and for Redis, and
// doesn't affect the format.
package timeseries
