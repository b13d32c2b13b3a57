package labelquery

import (
	"cmp"
	"slices"

	"duva/cache/module"
	"duva/cache/timeseries"
)

// Kind identifies the command of a query.
type Kind uint8

// The kinds.
const (
	Keys    Kind = iota // TS.QUERYINDEX
	Samples             // TS.MGET
	Ranges              // TS.MRANGE and TS.MREVRANGE
)

const maxSelectedLabels = 50

// Query is a parsed label query. It refers to the command's arguments.
type Query struct {
	Kind Kind

	name       string
	filters    []filter
	withLabels bool
	selected   [][]byte // SELECTED_LABELS
	ranges     timeseries.Query

	groupBy []byte // the label; nil without GROUPBY
	reducer timeseries.Aggregator
}

// Latest reports whether the query has the option LATEST.
func (q *Query) Latest() bool { return q.ranges.Latest }

// Parse parses a complete command, whose arity has been checked. name is its name in lowercase. fault is the text of an
// error reply, or "".
func Parse(name string, args [][]byte) (q *Query, fault string) {
	q = &Query{name: name}
	switch name {
	case "ts.queryindex":
		fault = q.parseFilters(args[1:])
	case "ts.mget":
		q.Kind = Samples
		fault = q.parseSamples(args)
	default:
		q.Kind, q.ranges.Reverse = Ranges, name == "ts.mrevrange"
		fault = q.parseRanges(args)
	}
	return q, fault
}

func (q *Query) wrongArity() string {
	return "ERR wrong number of arguments for '" + q.name + "' command"
}

// indexOf returns the position of a keyword in args, or -1.
func indexOf(args [][]byte, word string) int {
	return slices.IndexFunc(args, func(arg []byte) bool { return module.Is(arg, word) })
}

// parseSamples parses TS.MGET [option ...] FILTER filter [filter ...].
func (q *Query) parseSamples(args [][]byte) (fault string) {
	at := indexOf(args, "FILTER")
	if at < 0 {
		return q.wrongArity()
	}
	return cmp.Or(q.parseOptions(args[1:at]), q.parseFilters(args[at+1:]))
}

// parseRanges parses TS.MRANGE from to [option ...] FILTER filter [filter ...] [GROUPBY label REDUCE reducer].
func (q *Query) parseRanges(args [][]byte) (fault string) {
	if fault = q.ranges.ParseBounds(args[1], args[2]); fault != "" {
		return fault
	}
	at := indexOf(args, "FILTER")
	if at < 0 {
		return "ERR TSDB: missing FILTER argument"
	}
	if fault = cmp.Or(q.parseOptions(args[3:at]), q.ranges.Check()); fault != "" {
		return fault
	}
	filters, grouping := args[at+1:], [][]byte(nil)
	if at = indexOf(filters, "GROUPBY"); at >= 0 {
		filters, grouping = filters[:at], filters[at:]
	}
	if len(filters) == 0 {
		return "ERR TSDB: missing labels for filter argument"
	}
	if fault = q.parseFilters(filters); fault != "" || grouping == nil {
		return fault
	}
	if len(grouping) != 4 || !module.Is(grouping[2], "REDUCE") {
		return q.wrongArity()
	}
	return q.parseGrouping(grouping[1], grouping[3])
}

// parseOptions parses the arguments before FILTER.
func (q *Query) parseOptions(args [][]byte) (fault string) {
	for len(args) > 0 && fault == "" {
		n := 1
		switch name := args[0]; {
		case module.Is(name, "WITHLABELS"):
			q.withLabels = true
		case module.Is(name, "SELECTED_LABELS"):
			fault = q.parseSelected(args[1:])
			n += len(q.selected)
		case module.Is(name, "GROUPBY"):
			fault = "ERR TSDB: GROUPBY should always come after filter"
		case q.Kind == Ranges || module.Is(name, "LATEST"):
			n, fault = q.ranges.ParseOption(args)
		default:
			n = 0
		}
		if n == 0 && fault == "" {
			fault = "ERR TSDB: unknown option '" + string(args[0][:min(len(args[0]), 128)]) + "'"
		}
		args = args[min(n, len(args)):]
	}
	if fault == "" && q.withLabels && q.selected != nil {
		return "ERR TSDB: cannot accept WITHLABELS and SELECT_LABELS together"
	}
	return fault
}

// selectionEnds holds the keywords that end the list of SELECTED_LABELS.
var selectionEnds = []string{"WITHLABELS", "AGGREGATION", "GROUPBY", "FILTER_BY_VALUE", "FILTER_BY_TS", "COUNT"}

// parseSelected parses the names after SELECTED_LABELS. As in Redis, ALIGN and LATEST don't end the list. Clients put
// them there all the same, so they count both as names and as options.
func (q *Query) parseSelected(args [][]byte) (fault string) {
	q.selected = args
	for _, word := range selectionEnds {
		if at := indexOf(q.selected, word); at >= 0 {
			q.selected = q.selected[:at]
		}
	}
	switch {
	case len(q.selected) == 0:
		return "ERR TSDB: SELECT_LABELS should have at least 1 parameter"
	case len(q.selected) > maxSelectedLabels:
		return "ERR TSDB: reached max size for SELECT_LABELS"
	}
	for i, name := range q.selected {
		if module.Is(name, "LATEST") || module.Is(name, "ALIGN") && q.Kind == Ranges {
			ranges := q.ranges
			if _, fault := ranges.ParseOption(q.selected[i:]); fault == "" { // otherwise it is only a name
				q.ranges = ranges
			}
		}
	}
	return ""
}

func (q *Query) parseFilters(args [][]byte) (fault string) {
	q.filters = make([]filter, len(args))
	selective := false
	for i, arg := range args {
		var ok bool
		if q.filters[i], ok = parseFilter(arg); !ok {
			return q.filterFault(args[i:])
		}
		selective = selective || q.filters[i].selects()
	}
	if !selective {
		return "ERR TSDB: please provide at least one matcher; one filter must have the form label=value"
	}
	return ""
}

// filterFault returns the error for the invalid filter at the start of args.
func (q *Query) filterFault(args [][]byte) string {
	const fault = "ERR TSDB: failed parsing labels" // clients compare the whole text for a malformed filter
	n, _ := new(timeseries.Query).ParseOption(args)
	isOption := n > 0 || module.Is(args[0], "WITHLABELS") || module.Is(args[0], "SELECTED_LABELS")
	if isOption && q.Kind != Keys {
		return fault + "; FILTER must come after the other options"
	}
	return fault
}

func (q *Query) parseGrouping(label, reducer []byte) (fault string) {
	g, known := timeseries.ParseAggregator(reducer)
	switch {
	case !known, g == timeseries.First, g == timeseries.Last, g == timeseries.TWA:
		return "ERR TSDB: Invalid reducer type; use min, max, sum, avg, count, range, std.p, std.s, var.p, var.s, " +
			"countnan or countall"
	case len(q.ranges.Aggregators) > 1:
		return "ERR TSDB: GROUPBY is not allowed when multiple aggregators are specified"
	}
	q.groupBy, q.reducer = append([]byte{}, label...), g
	return ""
}
