package script

import (
	"slices"
	"strconv"
	"strings"

	"duva/cache"
	"duva/resp"
)

// This file implements INFO and LASTSAVE for scripts. They normally answer from data that was collected before the
// script started; see Needs and Conditions.

// lastSaveSection is the INFO section that contains the reply to LASTSAVE.
const lastSaveSection = "persistence"

// describesRole reports whether an INFO section describes the node's role. A script that runs from the log always sees
// itself as running on a master, whichever node received it.
func describesRole(section string) bool { return section == "replication" || section == "cluster" }

// InfoSections is an encoded snapshot of some INFO sections.
type InfoSections string

// With returns s with a section added. byDefault is true if INFO includes the section by default.
func (s InfoSections) With(name, text string, byDefault bool) InfoSections {
	return InfoSections(resp.AppendCommandString([]byte(s), name, text, strconv.FormatBool(byDefault)))
}

// infoSection is a decoded element of InfoSections.
type infoSection struct {
	name, text string
	byDefault  bool
}

// selectedBy reports whether the arguments of INFO select the section.
func (s infoSection) selectedBy(args [][]byte) bool {
	return len(args) == 0 && s.byDefault || slices.ContainsFunc(args, func(arg []byte) bool {
		return cache.Is(arg, s.name) || cache.Is(arg, "all") || cache.Is(arg, "everything") ||
			cache.Is(arg, "default") && s.byDefault
	})
}

// prefetchedSections decodes the INFO sections in the script's Conditions.
func (e *Engine) prefetchedSections() (sections []infoSection) {
	for record := range records(string(e.conditions.Info)) {
		e.spend(len(record[1]))
		sections = append(sections, infoSection{string(record[0]), string(record[1]), string(record[2]) == "true"})
	}
	return sections
}

// deterministicSections returns INFO sections reduced to the fields that are the same on all nodes.
func (e *Engine) deterministicSections() []infoSection {
	mode, enabled := "standalone", "0"
	if e.bounded {
		mode, enabled = "cluster", "1"
	}
	return []infoSection{
		{"server", "# Server\r\nredis_version:" + e.version().text + "\r\nredis_mode:" + mode + "\r\n", true},
		{"replication", "# Replication\r\nrole:master\r\n", true},
		{"cluster", "# Cluster\r\ncluster_enabled:" + enabled + "\r\n", true},
	}
}

// info implements INFO [section ...].
func info(e *Engine, args [][]byte, out *resp.Reply) {
	sections := e.prefetchedSections()
	if e.logged {
		for _, fixed := range e.deterministicSections() {
			switch i := slices.IndexFunc(sections, func(s infoSection) bool { return s.name == fixed.name }); {
			case i < 0:
				sections = append(sections, fixed)
			case describesRole(fixed.name):
				sections[i] = fixed
			}
		}
	}
	var texts []string
	for _, s := range sections {
		if s.selectedBy(args[1:]) {
			texts = append(texts, s.text)
		}
	}
	switch {
	case texts != nil, e.hasPrefetchedState():
		out.Verbatim("txt", strings.Join(texts, "\r\n"))
	case e.logged:
		out.Error("ERR " + errNondeterministic)
	default:
		askServer(e, args, out)
	}
}

// lastSave implements LASTSAVE.
func lastSave(e *Engine, args [][]byte, out *resp.Reply) {
	_, rest, known := strings.Cut(string(e.conditions.Info), "\nrdb_last_save_time:")
	if !known && !e.hasPrefetchedState() {
		askServer(e, args, out)
		return
	}
	e.spend(len(e.conditions.Info))
	digits, _, _ := strings.Cut(rest, "\r")
	seconds, _ := strconv.ParseInt(digits, 10, 64)
	out.Int(seconds)
}

// listenersLevel is the first feature level at which a script's Conditions cover all of its Needs.
const listenersLevel = 7

// hasPrefetchedState reports whether the script runs from a log entry whose Conditions contain all the server state
// that the script uses.
func (e *Engine) hasPrefetchedState() bool { return e.logged && !e.call.Below(listenersLevel) }
