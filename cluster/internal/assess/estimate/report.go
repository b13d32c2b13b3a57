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
	mostRows  = 8 // the last one has all further prefixes
	lineWidth = 110
)

// Report returns the text for the user. table has all commands of a server, and cores are those of its machine.
func (r *Result) Report(table *cache.Table, cores int) string {
	var b strings.Builder
	for _, line := range r.summary() {
		fmt.Fprintln(&b, line)
	}
	r.writeRows(&b)
	obstacles := r.obstacles(table)
	if len(obstacles) == 0 {
		obstacles = []string{"Nothing was found."}
	}
	writeSection(&b, "What would not work", obstacles)
	writeSection(&b, "How certain this is", append(r.sampleNotes(), r.sourceNotes()...))
	p := r.plan(cores)
	writeSection(&b, "What to plan", r.advice(p))
	fmt.Fprintf(&b, "\n    duva %s\n", strings.Join(p.flags, " "))
	return b.String()
}

func (r *Result) summary() []string {
	source := r.survey.source
	present := fmt.Sprintf("%s uses %s.", source.product, memory(float64(source.used)))
	if source.used == 0 {
		present = "The memory of " + source.product + " is unknown."
	}
	const onlyBase = "This base file lacks the later writes. Assess the server, or a file from its BGSAVE."
	if source.Keys() == 0 && len(r.survey.lacked) == 0 {
		if source.aofBase {
			return []string{onlyBase}
		}
		return []string{present + " It has no keys, so Duva would save nothing."}
	}
	lines := []string{fmt.Sprintf("%s Duva would use %s with compression, and %s without.",
		present, memory(r.total.packed), memory(r.total.raw))}
	if source.aofBase {
		lines = append(lines, onlyBase)
	}
	if names := source.commandsAmong(buildingCommands); names != nil && r.total.gains() {
		const format = "The gain may not last: strings that you build with %s stay uncompressed."
		lines = append(lines, fmt.Sprintf(format, enumerate(names)))
	}
	if guess := r.guessed.packed + r.unread; guess > r.total.packed/100 {
		lines = append(lines,
			fmt.Sprintf("Of the %s, %s are a guess: see below.", memory(r.total.packed), memory(guess)))
	}
	if len(r.survey.lacked) > 0 {
		lines = append(lines, "That leaves out the keys that Duva cannot hold.")
	}
	const emptyServer = 1 << 20 // Redis counts that much without any key
	if source.beside > max(2*emptyServer, source.used/10) {
		const format = "Of the %s, %s are not in keys but in buffers and the like. Duva's figures leave these out."
		lines = append(lines, fmt.Sprintf(format, memory(float64(source.used)), memory(float64(source.beside))))
	}
	saved := float64(source.used-max(emptyServer, source.beside)) - r.total.packed
	switch {
	case source.used > 0 && saved <= 0:
		lines = append(lines, "Duva would save nothing.")
	case source.used > 0 && saved <= r.margin:
		lines = append(lines, "Duva would save nothing, or less than this estimate can tell.")
	case !r.total.gains() && r.missing+r.unread < r.total.raw/20:
		lines = append(lines, "Compression would save nothing that is worth its time.")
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
		if r.survey.source.nodes > 0 { // a file does not have the memory of each key
			fmt.Fprintf(w, "%8s\t", now)
		}
		fmt.Fprintf(w, "%8s\t%10s\t%s\n", raw, packed, gain)
	}
	b.WriteByte('\n')
	line("prefix", "keys", "now", "in Duva", "compressed", "gain")
	for _, row := range shortened(r.rows) {
		gain := "none: " + row.mainReason()
		if row.gains() {
			gain = fmt.Sprintf("%.1f x", row.raw/row.packed)
		}
		line(row.label, roughCount(row.keys), memory(row.memory), memory(row.raw), memory(row.packed), gain)
	}
	_ = w.Flush() // a Builder does not fail
}

// shortened returns at most mostRows.
func shortened(rows []*row) []*row {
	if len(rows) <= mostRows {
		return rows
	}
	rest := &row{label: "(the rest)"}
	for _, r := range rows[mostRows-1:] {
		rest.add(r.size, 1)
		rest.keys += r.keys
		rest.memory += r.memory
		for reason, bytes := range r.byReason {
			rest.byReason[reason] += bytes
		}
	}
	return append(rows[:mostRows-1:mostRows-1], rest)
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
		margin += fmt.Sprintf(" (%.0f %%)", 100*r.margin/r.total.packed)
	}
	note(r.total.packed > 0, fmt.Sprintf("The sample has %s of %s, with %s. Its result is uncertain by about %s.",
		count(float64(r.sampledKeys)), keyCount(float64(s.source.Keys())), memory(float64(r.sampledBytes)), margin))
	note(r.total.packed > 0,
		"The figures are for a server that these keys fill. With a higher maxmemory or none, it may use more.")
	note(!s.complete(), fmt.Sprintf("The types and sizes of only %s were checked. To check all, assess an RDB file.",
		keyCount(float64(s.Seen()))))
	note(s.refused > 0, fmt.Sprintf("The server refused to show %s. A user needs the right %%R~* to read all keys.",
		keyCount(float64(s.refused))))
	note(r.vanished > 0, keyCount(float64(r.vanished))+" of the sample vanished meanwhile.")
	note(r.missing > 0, fmt.Sprintf("%s of the server's memory seem to be in keys that were not seen. "+
		"As a guess, they count as %s.", memory(r.missing), memory(r.guessed.packed)))
	note(r.unread > 0, memory(r.unread)+" are in values that could not be read, such as huge elements. "+
		"As a guess, they count with that size.")
	note(r.stray > 0, memory(r.stray)+" of the server's memory are unexplained, and not in Duva's figures. "+
		"They may be overhead, indexes or large values that were missed.")
	return lines
}

// sourceNotes says what the source does not tell.
func (r *Result) sourceNotes() (lines []string) {
	source := r.survey.source
	switch {
	case source.nodes == 0:
		lines = append(lines, "A file does not show commands or the eviction policy. To check them, assess the server.")
	case len(source.commands) == 0:
		lines = append(lines, "Commands were not checked, because INFO commandstats lists none.")
	case source.replica:
		lines = append(lines,
			"A replica does not count the reads at its master. To check those commands, assess the master.")
	default:
		lines = append(lines,
			"Only the names of commands were checked, since the last restart or reset of the statistics.")
	}
	if names := source.commandsAmong(topologyCommands); names != nil {
		lines = append(lines, "The server has run "+enumerate(names)+". Sentinel and resharding send these. "+
			"Duva has its own ways for both, so only an application that sends them has to change.")
	}
	if source.linkDown {
		lines = append(lines, "A replica has no link to its master, so its keys may be out of date.")
	}
	if source.search {
		lines = append(lines, "Duva's figures leave out search indexes.")
	}
	if source.Touched && r.sampledKeys > 0 {
		lines = append(lines, "The server refused CLIENT NO-TOUCH, so the sampled keys now count as recently used.")
	}
	return lines
}

// memoryAdvice says what the machine needs, and what the limit means.
func (r *Result) memoryAdvice(p plan) []string {
	source := r.survey.source
	needs := fmt.Sprintf("%s of RAM and %s of disk", memory(p.loggedRAM), memory(p.disk))
	if !source.appendOnly && !p.replicated {
		needs = fmt.Sprintf("%s of RAM. With appendonly or as a replicated node, it needs %s", memory(p.ram), needs)
	}
	needs += ". Add disk space for an RDB file."
	if source.limit > 0 {
		lines := []string{"The server below keeps your maxmemory. When it is full, it needs " + needs}
		if p.keys > float64(source.limit) {
			const format = "Today's keys may not fit into that limit. To keep them all, raise it to %s."
			lines = append(lines, fmt.Sprintf(format, exactSize(int64(p.room))))
		}
		return lines
	}
	lines := []string{"The source shows no maxmemory, so the server below has none. " +
		"For today's keys and a quarter more, it needs " + needs}
	if peak := float64(source.peak); peak > max(memoryStep, growth*float64(source.used)) {
		lines = append(lines, "Your server has used up to "+memory(peak)+", so plan more than for today's keys.")
	}
	return lines
}

func (r *Result) advice(p plan) []string {
	source, lines := r.survey.source, r.memoryAdvice(p)
	note := func(applies bool, text string) {
		if applies {
			lines = append(lines, text)
		}
	}
	_, knowsSettings := source.Settings["notify-keyspace-events"]
	note(source.policy == "" || !hasPolicy(source.policy), "It evicts nothing, so it refuses writes when it is full.")
	note(source.nodes == 0, "A file has no settings. Add your limit, eviction policy, persistence and password, "+
		"and others that you have changed, such as notify-keyspace-events.")
	note(source.nodes > 0 && !knowsSettings, "Your server did not answer CONFIG GET. Add the settings that you have "+
		"changed, such as save, appendfsync, databases, notify-keyspace-events, timeout and client-output-buffer-limit.")
	note(p.leftOut != nil, "The command leaves out these settings of your server: "+enumerate(p.leftOut)+" "+
		"(see reference/migration.md in the manual).")
	note(source.replica, "The settings are those of a replica, so compare them with those of its master.")
	note(source.Password, "Write the password for your clients into "+passwordFile+". Other users are not copied.")
	note(source.TLS && !p.replicated, "Your server has TLS. To set that up, see security.md in the manual.")
	note(p.replicated, "Your data has replicas, so the command sets up three such nodes, with TLS and a password. "+
		"Replace a,b,c by your machines, and follow the steps that it prints: see cluster.md in the manual.")
	note(source.cluster,
		"It holds one copy of all shards. Cluster clients need a sharded cluster: see cluster.md in the manual.")
	return append(lines, "To move the data, see migrate.md in the manual.")
}

// writeSection writes a list under a heading, and breaks its long lines.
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

// roughCount is count with two significant digits for an estimate, which is hardly ever a whole number.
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
