package cache

import (
	"slices"

	"duva/cache/timeseries"
)

// timeSeriesType defines time series. The Since field of a command is the version of RedisTimeSeries that introduced it.
var timeSeriesType = dataType{
	maps: timeseries.Type, noun: "a time series", level: 13, group: "timeseries", category: "timeseries", module: "timeseries",
	commands: slices.Concat(timeSeriesCommands, labelCommands),
}

// Parts of the commands' syntax.
const (
	seriesEncoding = " [ENCODING <COMPRESSED|UNCOMPRESSED>]"
	seriesPolicies = "<BLOCK|FIRST|LAST|MIN|MAX|SUM>"
	seriesOptions  = " [RETENTION retention:integer] [CHUNK_SIZE size:integer] [DUPLICATE_POLICY " + seriesPolicies + "]" +
		" [IGNORE max-time-diff:integer max-val-diff:double]"
	seriesLabels = " [LABELS label value [label value ...]]"
	seriesRange  = "from to [LATEST] [FILTER_BY_TS time:integer [time:integer ...]] [FILTER_BY_VALUE min:double max:double]" +
		" [COUNT count] [ALIGN align] [AGGREGATION aggregators duration:integer] [BUCKETTIMESTAMP position] [EMPTY]"
	seriesIncrement = " [TIMESTAMP timestamp]" + seriesEncoding + seriesOptions + seriesLabels
)

const (
	addsSample = Brief | FollowsLinks | CreatesLinked
	perRule    = "O(R) where R is the number of compaction rules"
	perRange   = "O(log(N) + M) where N is the number of samples and M the number in the range"
)

var timeSeriesCommands = []Command{
	{Name: "ts.add", Syntax: "key timestamp value:double [ON_DUPLICATE " + seriesPolicies + "]" + seriesEncoding + seriesOptions + seriesLabels,
		Flags: Write | DenyOOM, Traits: addsSample, KeyAccess: "RW update",
		Run: mapRun(timeseries.Add), growth: mapGrowth(timeseries.AddGrowth),
		Since: "1.0.0", Complexity: perRule, Summary: "Adds a sample to a time series, and creates the series if necessary"},
	{Name: "ts.alter", Syntax: "key" + seriesOptions + " [LABELS [label value ...]]",
		Flags: Write | DenyOOM, Traits: Relabels, KeyAccess: "RW update", Run: mapRun(timeseries.Alter),
		Since: "1.0.0", Complexity: "O(N) where N is the number of labels", Summary: "Changes the options or labels of a time series"},
	{Name: "ts.create", Syntax: "key" + seriesEncoding + seriesOptions + seriesLabels,
		Flags: Write | DenyOOM | Fast, Traits: Brief, KeyAccess: "RW insert", Run: mapRun(timeseries.Create),
		Since: "1.0.0", Complexity: "O(N) where N is the number of labels", Summary: "Creates an empty time series"},
	{Name: "ts.createrule", Syntax: "source destination AGGREGATION aggregator duration:integer [alignment:integer]",
		Flags: Write, Traits: FollowsLinks | AddsLinks, KeyAccess: "RW update", Run: mapRun(timeseries.CreateRule),
		Since: "1.0.0", Complexity: perRule, Summary: "Creates a rule that aggregates one time series into another"},
	{Name: "ts.decrby", Syntax: "key decrement:double" + seriesIncrement,
		Flags: Write | DenyOOM, Traits: addsSample, KeyAccess: "RW update",
		Run: mapRun(timeseries.DecrBy), growth: mapGrowth(timeseries.AddGrowth),
		Since: "1.0.0", Complexity: perRule, Summary: "Adds a sample whose value is the last value minus a number"},
	{Name: "ts.del", Syntax: "key from to",
		Flags: Write, Traits: FollowsLinks, KeyAccess: "RW delete", Run: mapRun(timeseries.Del),
		Since: "1.6.0", Complexity: perRange, Summary: "Deletes the samples in a range of timestamps"},
	{Name: "ts.deleterule", Syntax: "source destination",
		Flags: Write | Fast, Traits: FollowsLinks, KeyAccess: "RW update", Run: mapRun(timeseries.DeleteRule),
		Since: "1.0.0", Complexity: perRule, Summary: "Deletes a compaction rule"},
	{Name: "ts.get", Syntax: "key [LATEST]",
		Flags: ReadOnly | Fast, Traits: Brief | FollowsLinks, KeyAccess: "RO access", Run: mapRun(timeseries.Get),
		Since: "1.0.0", Complexity: "O(1)", Summary: "Returns the newest sample of a time series"},
	{Name: "ts.incrby", Syntax: "key increment:double" + seriesIncrement,
		Flags: Write | DenyOOM, Traits: addsSample, KeyAccess: "RW update",
		Run: mapRun(timeseries.IncrBy), growth: mapGrowth(timeseries.AddGrowth),
		Since: "1.0.0", Complexity: perRule, Summary: "Adds a sample whose value is the last value plus a number"},
	{Name: "ts.info", Syntax: "key [DEBUG]",
		Flags: ReadOnly | Fast, Traits: FollowsLinks, KeyAccess: "RO", Run: mapRun(timeseries.Info),
		Since: "1.0.0", Complexity: perRule, Summary: "Returns the options, labels, rules and size of a time series"},
	{Name: "ts.madd", Syntax: "key timestamp value:double [key timestamp value:double ...]",
		Flags: Write | DenyOOM, Traits: Brief | PerKey | FollowsLinks, KeyAccess: "RW update",
		Run: mapRun(timeseries.MAdd), growth: mapGrowth(timeseries.MAddGrowth),
		Since: "1.0.0", Complexity: "O(R) for each sample, where R is the number of compaction rules",
		Summary: "Adds samples to existing time series"},
	{Name: "ts.range", Syntax: "key " + seriesRange,
		Flags: ReadOnly, Traits: FollowsLinks, KeyAccess: "RO access", Run: mapRun(timeseries.ReadRange),
		Since: "1.0.0", Complexity: perRange, Summary: "Returns or aggregates the samples in a range, oldest first"},
	{Name: "ts.revrange", Syntax: "key " + seriesRange,
		Flags: ReadOnly, Traits: FollowsLinks, KeyAccess: "RO access", Run: mapRun(timeseries.ReadRevRange),
		Since: "1.4.0", Complexity: perRange, Summary: "Returns or aggregates the samples in a range, newest first"},
}
