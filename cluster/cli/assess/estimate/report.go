package estimate

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"text/tabwriter"

	"duva/cache"
)

const (
	maxRows   = 8 // the last row combines all remaining prefixes
	lineWidth = 110
)

// Report returns the text for the user. table holds all of Duva's commands, and cores is the machine's number of cores.
func (r *Result) Report(table *cache.Table, cores int) string {
	var b strings.Builder
	for _, line := range r.summary() {
		fmt.Fprintln(&b, line)
	}
	r.writeRows(&b)
	obstacles := r.obstacles(table)
	if len(obstacles) == 0 {
		obstacles = []string{"No incompatibilities were found."}
	}
	writeSection(&b, "What would not work", obstacles)
	writeSection(&b, "How reliable this estimate is", append(r.sampleNotes(), r.sourceNotes()...))
	p := r.plan(cores)
	writeSection(&b, "Recommended setup", r.advice(p))
	fmt.Fprintf(&b, "\n    duva %s\n", strings.Join(p.flags, " "))
	return b.String()
}

func (r *Result) summary() []string {
	source := r.survey.source
	present := fmt.Sprintf("%s uses %s.", source.product, memory(float64(source.used)))
	if source.used == 0 {
		present = "The memory usage of " + source.product + " is unknown."
	}
	const onlyBase = "This is an AOF base file, which does not include later writes. Assess the server, or a file " +
		"from BGSAVE."
	if source.Keys() == 0 && len(r.survey.unsupported) == 0 {
		if source.aofBase {
			return []string{onlyBase}
		}
		return []string{present + " It has no keys, so Duva would save nothing."}
	}
	lines := []string{fmt.Sprintf("%s Duva would use %s with compression, and %s without.",
		present, memory(r.total.packed), memory(r.total.raw))}
	lines = append(lines, source.indexes.summary()...)
	if source.aofBase {
		lines = append(lines, onlyBase)
	}
	if names := source.commandsAmong(buildingCommands); names != nil && r.total.gains() {
		const format = "The savings may not last: strings that you build with %s stay uncompressed."
		lines = append(lines, fmt.Sprintf(format, enumerate(names)))
	}
	if guess := r.guessed.packed + r.unread; guess > r.total.packed/100 {
		lines = append(lines,
			fmt.Sprintf("Of the %s, %s is a guess (see below).", memory(r.total.packed), memory(guess)))
	}
	if len(r.survey.unsupported) > 0 {
		lines = append(lines, "This excludes the keys that Duva cannot store.")
	}
	const emptyServer = 1 << 20         // what Redis reports without any keys
	const tinyServer = 20 * emptyServer // below this size, emptyServer is more than 5% of the total
	muchOverhead := source.overhead > max(2*emptyServer, source.used/10)
	if muchOverhead {
		const format = "Of the %s, %s is in buffers and other overhead, not in keys. The Duva estimate excludes it."
		lines = append(lines, fmt.Sprintf(format, memory(float64(source.used)), memory(float64(source.overhead))))
	}
	saved := float64(source.used-max(emptyServer, source.overhead)) - r.total.packed
	switch {
	case saved <= 0 && r.total.packed < float64(source.used) && source.used < tinyServer && !muchOverhead:
		lines = append(lines, "Duva would save nothing on so little data: the difference is memory that a server "+
			"uses even when it is empty.")
	case source.used > 0 && saved <= 0:
		lines = append(lines, "Duva would save nothing.")
	case source.used > 0 && saved <= r.margin:
		lines = append(lines, "Duva would save nothing, or less than this estimate's margin of error.")
	case !r.total.gains() && r.missing+r.unread < r.total.raw/20:
		lines = append(lines, "Compression would not save enough to be worth its CPU cost.")
	}
	return lines
}

func (r *Result) writeRows(b *strings.Builder) {
	if len(r.rows) == 0 {
		return
	}
	w := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	line := func(label, keys, now, raw, packed, gain string) {
		fmt.Fprintf(w, "  %s\t%11s\t", label, keys)
		if r.survey.source.nodes > 0 { // a file does not record each key's memory
			fmt.Fprintf(w, "%8s\t", now)
		}
		fmt.Fprintf(w, "%8s\t%10s\t%s\n", raw, packed, gain)
	}
	b.WriteByte('\n')
	line("prefix", "keys", "now", "in Duva", "compressed", "gain")
	for _, row := range shortened(r.rows) {
		gain := "none: " + row.mainReason()
		if row.gains() {
			gain = fmt.Sprintf("%.1fx", row.raw/row.packed)
		}
		line(row.label, roughCount(row.keys), memory(row.memory), memory(row.raw), memory(row.packed), gain)
	}
	_ = w.Flush() // a Builder does not fail
}

// shortened returns at most maxRows rows, combining the excess into the last one.
func shortened(rows []*row) []*row {
	if len(rows) <= maxRows {
		return rows
	}
	rest := &row{label: "(the rest)"}
	for _, r := range rows[maxRows-1:] {
		rest.add(r.size, 1)
		rest.keys += r.keys
		rest.memory += r.memory
		for reason, bytes := range r.byReason {
			rest.byReason[reason] += bytes
		}
	}
	return append(rows[:maxRows-1:maxRows-1], rest)
}

// sampleNotes says what was measured, and what was guessed.
func (r *Result) sampleNotes() (lines []string) {
	s := r.survey
	note := func(applies bool, text string) {
		if applies {
			lines = append(lines, text)
		}
	}
	margin := memory(r.margin)
	if r.margin < r.total.packed {
		margin += fmt.Sprintf(" (%.0f%%)", 100*r.margin/r.total.packed)
	}
	note(r.total.packed > 0, fmt.Sprintf("The sample covers %s of %s (%s). The margin of error is about %s.",
		count(float64(r.sampledKeys)), keyCount(float64(s.source.Keys())), memory(float64(r.sampledBytes)), margin))
	note(r.total.packed > 0,
		"The estimate assumes that these keys fill the server. With a higher maxmemory or none, it may use more.")
	note(!s.complete(), fmt.Sprintf("Types and sizes were checked for only %s. To check every key, assess an RDB file.",
		keyCount(float64(s.Seen()))))
	note(s.refused > 0, fmt.Sprintf("The server denied access to %s. The user needs the %%R~* permission to read all "+
		"keys.",
		keyCount(float64(s.refused))))
	note(r.vanished > 0, keyCount(float64(r.vanished))+" in the sample disappeared during the assessment.")
	note(r.missing > 0, fmt.Sprintf("%s of the server's memory appears to be in keys that were not seen. The "+
		"estimate includes a guess of %s for them.", memory(r.missing), memory(r.guessed.packed)))
	note(r.unread > 0, memory(r.unread)+" is in values that could not be read, such as huge elements. The estimate "+
		"assumes that they stay that size.")
	note(r.stray > 0, memory(r.stray)+" of the server's memory is unaccounted for, and not included in the estimate. "+
		"It may be overhead, indexes, or large values that were missed.")
	return lines
}

// sourceNotes describes the limitations that come from the source.
func (r *Result) sourceNotes() (lines []string) {
	source := r.survey.source
	switch {
	case source.nodes == 0:
		lines = append(lines, "An RDB file does not show which commands or eviction policy you use. To check those, "+
			"assess the server.")
	case len(source.commands) == 0:
		lines = append(lines, "Commands were not checked, because INFO commandstats lists none.")
	case source.replica:
		lines = append(lines,
			"A replica does not see the read commands that run on its master. To check those, assess the master.")
	default:
		lines = append(lines,
			"Only command names were checked, and only those used since the last restart or CONFIG RESETSTAT.")
	}
	if names := source.commandsAmong(topologyCommands); names != nil {
		lines = append(lines, "The server has run "+enumerate(names)+". Sentinel and resharding tools send these "+
			"commands. Duva has its own failover and resharding, so this matters only if your application sends them.")
	}
	if source.linkDown {
		lines = append(lines, "A replica has no link to its master, so its keys may be out of date.")
	}
	if source.Touched && r.sampledKeys > 0 {
		lines = append(lines, "The server rejected CLIENT NO-TOUCH, so the sampled keys now count as recently used.")
	}
	return lines
}

// memoryAdvice describes the RAM and disk that the machine needs, and the effect of the memory limit.
func (r *Result) memoryAdvice(p plan) []string {
	source := r.survey.source
	needs := fmt.Sprintf("%s of RAM and %s of disk", memory(p.loggedRAM), memory(p.disk))
	if !source.appendOnly && !p.replicated {
		needs = fmt.Sprintf("%s of RAM. With appendonly or as a replicated node, it needs %s", memory(p.ram), needs)
	}
	needs += ". Add disk space for an RDB file."
	if source.limit > 0 {
		lines := []string{"The command below keeps your maxmemory. When the server is full, it needs " + needs}
		if p.keys > float64(source.limit) {
			const format = "Your current keys may not fit within that limit. To keep them all, raise it to %s."
			lines = append(lines, fmt.Sprintf(format, exactSize(int64(p.room))))
		}
		return lines
	}
	lines := []string{"The source reports no maxmemory, so the command below sets no limit. For your current keys " +
		"plus 25%, the server needs " + needs}
	if peak := float64(source.peak); peak > max(memoryStep, growth*float64(source.used)) {
		lines = append(lines, "Your server has peaked at "+memory(peak)+", so allow for more than your current keys "+
			"need.")
	}
	return lines
}

// saveAdvice suggests alternatives to a large RDB file. The recommended command includes neither of them, because
// --save "" can lose the keys on a restart, and --save-compressed complicates a rollback.
func (r *Result) saveAdvice(p plan) []string {
	if p.dump < largeDump || p.replicated {
		return nil
	}
	condition := "If the keys need not survive a restart"
	if r.survey.source.appendOnly {
		condition = "If the write-ahead log is enough"
	}
	text := "Its RDB file can grow to about " + memory(p.dump) + ", a save needs room for a second one, and a " +
		"shutdown waits for a save. " + condition + `, add --save "".`
	if r.total.gains() {
		text += " Otherwise, --save-compressed yes makes restarts several times faster and the file about " +
			memory(p.limit) + ", but Redis cannot read it (see cache.md in the manual)."
	}
	return []string{text}
}

func (r *Result) advice(p plan) []string {
	source, lines := r.survey.source, append(r.memoryAdvice(p), r.saveAdvice(p)...)
	note := func(applies bool, text string) {
		if applies {
			lines = append(lines, text)
		}
	}
	_, knowsSettings := source.Settings["notify-keyspace-events"]
	evicts := source.policy != "" && hasPolicy(source.policy)
	note(!evicts && source.limit > 0, "It has no eviction policy, so it rejects writes when it reaches maxmemory.")
	note(source.limit == 0, "Without maxmemory it neither evicts keys nor rejects writes, so it can "+
		"grow until the machine runs out of memory.")
	note(source.nodes == 0, "An RDB file contains no configuration. Add your memory limit, eviction policy, "+
		"persistence settings and password, and any other settings that you have changed, such as "+
		"notify-keyspace-events.")
	note(source.nodes > 0 && !knowsSettings, "Your server did not answer CONFIG GET. Add the settings that you have "+
		"changed, such as save, appendfsync, databases, notify-keyspace-events, timeout and client-output-buffer-limit.")
	note(p.leftOut != nil, "The command omits these settings from your server: "+enumerate(p.leftOut)+" "+
		"(see reference/migration.md in the manual).")
	note(source.product == valkey, "dump-format valkey lets you roll back: without it, Valkey cannot load an RDB file "+
		"from Duva that has hash field TTLs.")
	note(source.replica, "These settings come from a replica, so compare them with its master's.")
	note(source.Password, "Save the password for your clients in "+passwordFile+". Other ACL users are not copied.")
	note(source.TLS && !p.replicated, "Your server uses TLS. To set that up, see security.md in the manual.")
	note(p.replicated, "Your data is replicated, so the command sets up three nodes of this size, with TLS and a "+
		"password. Replace a,b,c with your machines, and follow the steps that it prints (see cluster.md in the "+
		"manual).")
	note(source.cluster,
		"This single server holds one copy of every shard. Cluster clients need a sharded cluster: see cluster.md in "+
			"the manual.")
	return append(lines, "To migrate the data, see migrate.md in the manual.")
}

// writeSection writes a list under a heading, wrapping long lines.
func writeSection(b *strings.Builder, heading string, items []string) {
	fmt.Fprintf(b, "\n%s\n", heading)
	for _, item := range items {
		line := "  -"
		for word := range strings.FieldsSeq(item) {
			if len(line)+len(word) >= lineWidth {
				fmt.Fprintln(b, line)
				line = "   "
			}
			line += " " + word
		}
		fmt.Fprintln(b, line)
	}
}

// memory formats bytes in the units of maxmemory, which are powers of 1024.
func memory(bytes float64) string {
	switch megabytes := bytes / (1 << 20); {
	case megabytes < 1:
		return fmt.Sprintf("%.2f MB", math.Ceil(megabytes*100)/100)
	case megabytes < 20:
		return fmt.Sprintf("%.1f MB", megabytes)
	case megabytes < 10_000:
		return fmt.Sprintf("%.0f MB", megabytes)
	default:
		return fmt.Sprintf("%.1f GB", megabytes/1024)
	}
}

// count formats a number as in 12,345.
func count(n float64) string {
	digits := strconv.FormatFloat(n, 'f', 0, 64)
	for at := len(digits) - 3; at > 0; at -= 3 {
		digits = digits[:at] + "," + digits[at:]
	}
	return digits
}

// roughCount is like count, but rounds an estimate to two significant digits. A whole number is taken to be exact.
func roughCount(n float64) string {
	if n == math.Trunc(n) {
		return count(n)
	}
	unit := math.Pow10(int(math.Log10(n)) - 1)
	return "~" + count(math.Round(n/unit)*unit)
}

func keyCount(n float64) string {
	if count(n) == "1" {
		return "1 key"
	}
	return count(n) + " keys"
}
