package typeconfig

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Compaction describes a rule that every implicitly created time series gets. Times are in milliseconds.
type Compaction struct {
	Aggregator string // in lowercase, such as "avg" or "std.p"
	Bucket     int64
	Retention  int64 // of the destination; 0 keeps all samples
	Alignment  int64
}

// Compactions is the value of ts-compaction-policy.
type Compactions []Compaction

// maxCompactions limits the number of rules in a policy, because every log entry repeats them.
const maxCompactions = 64

var aggregators = strings.Fields("min max sum avg count first last range std.p std.s var.p var.s twa countnan countall")

// units lists the suffixes of a time, from the largest to the smallest. A lowercase m means milliseconds.
var units = [...]struct {
	suffix string
	millis int64
}{{"d", 86_400_000}, {"h", 3_600_000}, {"M", 60_000}, {"s", 1000}, {"m", 1}}

// ParseCompactions parses rules of the form aggregator:bucket:retention[:alignment], separated by semicolons.
func ParseCompactions(text string) (Compactions, error) {
	var all Compactions
	for rule := range strings.SplitSeq(text, ";") {
		if rule = strings.TrimSpace(rule); rule == "" {
			continue
		}
		c, ok := parseCompaction(rule)
		if !ok {
			return nil, fmt.Errorf("invalid compaction policy %.60q: write aggregator:bucket:retention, such as "+
				"avg:1M:7d, with the units m (milliseconds), s, M (minutes), h and d", rule)
		}
		if all = append(all, c); len(all) > maxCompactions {
			return nil, fmt.Errorf("a compaction policy can have at most %d rules", maxCompactions)
		}
	}
	return all, nil
}

func parseCompaction(rule string) (c Compaction, ok bool) {
	parts := strings.Split(rule, ":")
	if len(parts) != 3 && len(parts) != 4 {
		return c, false
	}
	c.Aggregator = strings.ToLower(parts[0])
	times := [...]*int64{&c.Bucket, &c.Retention, &c.Alignment}
	for i, text := range parts[1:] {
		if *times[i], ok = parseMillis(text); !ok {
			return c, false
		}
	}
	return c, c.Bucket > 0 && slices.Contains(aggregators, c.Aggregator)
}

func parseMillis(text string) (millis int64, ok bool) {
	for _, unit := range units {
		digits, found := strings.CutSuffix(text, unit.suffix)
		if !found && unit.suffix != "m" { // only m and M differ
			digits, found = strings.CutSuffix(text, strings.ToUpper(unit.suffix))
		}
		if found {
			n, err := strconv.ParseUint(digits, 10, 63)
			return int64(n) * unit.millis, err == nil && int64(n) <= math.MaxInt64/unit.millis
		}
	}
	return 0, text == "0"
}

// String returns the rules in the form that ParseCompactions accepts.
func (all Compactions) String() string {
	rules := make([]string, len(all))
	for i, c := range all {
		rules[i] = c.Aggregator + ":" + formatMillis(c.Bucket) + ":" + formatMillis(c.Retention)
		if c.Alignment != 0 {
			rules[i] += ":" + formatMillis(c.Alignment)
		}
	}
	return strings.Join(rules, ";")
}

func formatMillis(millis int64) string {
	for _, unit := range units {
		if millis != 0 && millis%unit.millis == 0 {
			return strconv.FormatInt(millis/unit.millis, 10) + unit.suffix
		}
	}
	return "0"
}
