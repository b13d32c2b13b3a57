package timeseries

import (
	"bytes"
	"cmp"
	"slices"

	"duva/cache/module"
	"duva/resp"
)

// The range of CHUNK_SIZE, which must also be a multiple of 8.
const (
	minChunkBytes = 48
	maxChunkBytes = 1 << 20
)

// defaultOptions returns the options of a series that is created without any.
func defaultOptions(settings *module.Settings) Options {
	s := &settings.Series
	return Options{Retention: s.Retention, IgnoreTime: s.IgnoreTime, IgnoreValue: s.IgnoreValue, ChunkBytes: s.ChunkBytes,
		Duplicates: parsePolicy([]byte(s.Duplicates))}
}

// definition holds the options of a command that can create or alter a series.
type definition struct {
	Options
	labels    [][]byte // names and values
	hasLabels bool
	fault     string // the first error in the options above; it matters only if they are used

	onDuplicate Policy
	timestamp   []byte // nil if there is no TIMESTAMP
}

// option is a keyword of a definition.
type option struct {
	name  string
	arity int // number of arguments after the name
}

// The order is that of the constants below.
var keywords = [...]option{{"TIMESTAMP", 1}, {"ON_DUPLICATE", 1}, {"RETENTION", 1}, {"LABELS", 0}, {"DUPLICATE_POLICY", 1},
	{"CHUNK_SIZE", 1}, {"ENCODING", 1}, {"COMPRESSED", 0}, {"UNCOMPRESSED", 0}, {"IGNORE", 2}}

const (
	timestampOption = iota
	onDuplicateOption
	retentionOption
	labelsOption
	policyOption
	chunkSizeOption
	encodingOption
	compressedOption
	uncompressedOption
	ignoreOption
)

func findOption(arg []byte) int {
	return slices.IndexFunc(keywords[:], func(o option) bool { return module.Is(arg, o.name) })
}

// parse applies options in any order. It returns the text of an error reply if the command must fail even though it
// doesn't create the series.
func (d *definition) parse(args [][]byte) (fault string) {
	for len(args) > 0 {
		o := findOption(args[0])
		if o < 0 {
			return unknownOption(args[0])
		}
		args = args[1:]
		if o == labelsOption {
			args = d.parseLabels(args)
			continue
		}
		if fault := d.set(o, argument(args, 0), argument(args, 1)); fault != "" && o <= onDuplicateOption {
			return fault
		} else if d.fault == "" {
			d.fault = fault
		}
		args = args[min(keywords[o].arity, len(args)):]
	}
	return ""
}

func unknownOption(name []byte) string {
	return "ERR TSDB: unknown option '" + string(name[:min(len(name), 64)]) + "'"
}

// set applies one option, given the two arguments that follow it.
func (d *definition) set(o int, arg, second []byte) (fault string) {
	var ok bool
	switch o {
	case timestampOption:
		if _, fault = parseTimestamp(arg, 0); fault == "" {
			d.timestamp = arg
		}
	case onDuplicateOption:
		d.onDuplicate, fault = parsePolicyOption(arg)
	case policyOption:
		d.Duplicates, fault = parsePolicyOption(arg)
	case retentionOption:
		if d.Retention, ok = parseNatural(arg); !ok {
			return "ERR TSDB: Couldn't parse RETENTION; give a whole number of milliseconds, or 0 for no limit"
		}
	case chunkSizeOption:
		if d.ChunkBytes, ok = resp.ParseInt(arg); !ok {
			return "ERR TSDB: Couldn't parse CHUNK_SIZE"
		} else if d.ChunkBytes < minChunkBytes || d.ChunkBytes > maxChunkBytes || d.ChunkBytes%8 != 0 {
			return "ERR TSDB: CHUNK_SIZE value must be a multiple of 8 in the range [48 .. 1048576]"
		}
	case encodingOption:
		if d.Uncompressed = module.Is(arg, "UNCOMPRESSED"); !d.Uncompressed && !module.Is(arg, "COMPRESSED") {
			return "ERR TSDB: unknown ENCODING parameter"
		}
	case compressedOption, uncompressedOption:
		d.Uncompressed = o == uncompressedOption
	case ignoreOption:
		var timeOK bool
		d.IgnoreTime, timeOK = resp.ParseInt(arg)
		if d.IgnoreValue, ok = parseLimit(second); !ok || !timeOK {
			return "ERR TSDB: Couldn't parse IGNORE"
		} else if d.IgnoreTime < 0 || d.IgnoreValue < 0 {
			return "ERR TSDB: IGNORE arguments cannot be negative"
		}
	}
	return fault
}

func parsePolicyOption(arg []byte) (p Policy, fault string) {
	if arg == nil {
		return p, "ERR TSDB: Couldn't parse DUPLICATE_POLICY"
	} else if p = parsePolicy(arg); p == PolicyUnset {
		return p, "ERR TSDB: Unknown DUPLICATE_POLICY"
	}
	return p, ""
}

// parseLabels takes the labels at the start of args, and returns the rest.
func (d *definition) parseLabels(args [][]byte) (rest [][]byte) {
	n := 0
	for ; n < len(args) && !startsOption(args[n:]); n += 2 {
		if !validLabel(args[n], argument(args, n+1)) {
			d.fault = cmp.Or(d.fault, "ERR TSDB: Couldn't parse LABELS")
		}
	}
	n = min(n, len(args))
	d.labels, d.hasLabels = args[:n], true
	return args[n:]
}

// startsOption reports whether args continue with an option rather than a label. Client libraries put some options after
// LABELS, always in uppercase, whereas a label may well be named "retention".
func startsOption(args [][]byte) bool {
	o := slices.IndexFunc(keywords[:], func(o option) bool { return string(args[0]) == o.name })
	if o < 0 || o == labelsOption {
		return false
	} else if keywords[o].arity == 0 {
		return len(args) == 1 || startsOption(args[1:2+min(len(args)-2, 2)])
	}
	var trial definition
	return trial.set(o, argument(args, 1), argument(args, 2)) == ""
}

// encodeLabels returns the labels of a definition that has no fault.
func (d *definition) encodeLabels(dst []byte) Labels {
	labels := Labels(dst)
	for pair := range slices.Chunk(d.labels, 2) {
		labels = labels.With(pair[0], pair[1])
	}
	return labels
}

// parseTimestamp parses the timestamp of a new sample.
func parseTimestamp(arg []byte, now int64) (t int64, fault string) {
	t, ok := resp.ParseInt(arg)
	switch {
	case !ok && bytes.Equal(arg, []byte("*")):
		return now, ""
	case !ok:
		return 0, "ERR TSDB: invalid timestamp"
	case t < 0:
		return 0, "ERR TSDB: invalid timestamp, must be a nonnegative integer"
	}
	return t, ""
}
