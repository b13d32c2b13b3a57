package config

import (
	"strings"
	"time"
)

// Recovery holds the --recover, --from and --until flags.
type Recovery struct {
	Out   string    // the RDB file to write
	From  []string  // the directories of stopped servers
	Until time.Time // zero includes all writes
}

// addRecovery parses --recover, --from or --until.
func (f *flagList) addRecovery(name string, words []string) {
	if f.recovery == nil {
		f.recovery = new(Recovery)
	}
	if want := f.recovery.set(name, words); want != "" {
		f.faults = append(f.faults, Fault{name, strings.Join(words, " "), "flag --" + name, want})
	}
}

// set applies a flag. If the value is invalid, it returns what was expected, and otherwise "".
func (r *Recovery) set(name string, words []string) (want string) {
	value := strings.Join(words, " ")
	switch name {
	case "recover":
		if len(words) != 1 || r.Out != "" || !strings.HasSuffix(value, ".rdb") {
			return "expected one output file whose name ends in .rdb, as in --recover OUT.rdb --from DIR"
		}
		r.Out = value
	case "from":
		if value == "" {
			return "expected the data directory of a stopped server"
		}
		r.From = append(r.From, words...)
	case "until":
		until, err := time.Parse(time.RFC3339, strings.ToUpper(strings.Replace(value, " ", "T", 1)))
		if err != nil || until.IsZero() || !r.Until.IsZero() {
			return "expected one RFC 3339 timestamp, such as 2027-01-15T09:30:00Z or 2027-01-15T10:30:00.250+01:00"
		}
		r.Until = until
	}
	return ""
}

// checkRecovery records a Fault if the recovery flags are incomplete, or are combined with another tool's flag.
func (f *flagList) checkRecovery() {
	r, want := f.recovery, ""
	switch {
	case r == nil || len(f.faults) > 0:
		return
	case r.Out == "" || len(r.From) == 0:
		want = "expected --recover OUT.rdb --from DIR [--from DIR ...] [--until TIME]"
	case f.check || f.health || f.do != nil || f.scale != nil:
		want = "--recover cannot be combined with --check, --healthcheck, --do or --scale-to"
	default:
		return
	}
	f.faults = append(f.faults, Fault{"recover", r.Out, "command line", want})
}
