package script

import (
	"slices"
	"strconv"
	"strings"

	"duva/cache"
	"duva/resp"
)

// This file answers INFO and LASTSAVE from the Conditions of a script: see Needs.

// lastSaveSection has the reply to LASTSAVE.
const lastSaveSection = "persistence"

// describesRole reports whether a section is about the role of a node. A script that writes runs on a master, whichever
// node has received it.
func describesRole(section string) bool { return section == "replication" || section == "cluster" }

// InfoSections is a copy of some sections of INFO.
type InfoSections string

// With adds the text of a section. usual reports whether INFO shows it without arguments.
func (s InfoSections) With(name, text string, usual bool) InfoSections {
	return InfoSections(resp.AppendCommandString([]byte(s), name, text, strconv.FormatBool(usual)))
}

// infoSection is one of InfoSections.
type infoSection struct {
	name, text string
	usual      bool
}

// selectedBy reports whether the arguments of INFO select the section.
func (s infoSection) selectedBy(args [][]byte) bool {
	return len(args) == 0 && s.usual || slices.ContainsFunc(args, func(arg []byte) bool {
		return cache.Is(arg, s.name) || cache.Is(arg, "all") || cache.Is(arg, "everything") ||
			cache.Is(arg, "default") && s.usual
	})
}

// briefedSections returns the sections in the conditions of the script.
func (e *Engine) briefedSections() (sections []infoSection) {
	for record := range records(string(e.conditions.Info)) {
		e.spend(len(record[1]))
		sections = append(sections, infoSection{string(record[0]), string(record[1]), string(record[2]) == "true"})
	}
	return sections
}

// steadySections returns the sections with the fields that are equal on all nodes.
func (e *Engine) steadySections() []infoSection {
	mode, enabled := "standalone", "0"
	if e.bounded {
		mode, enabled = "cluster", "1"
	}
	return []infoSection{
		{"server", "# Server\r\nredis_version:" + redisVersion + "\r\nredis_mode:" + mode + "\r\n", true},
		{"replication", "# Replication\r\nrole:master\r\n", true},
		{"cluster", "# Cluster\r\ncluster_enabled:" + enabled + "\r\n", true},
	}
}

// info: INFO [section ...]
func info(e *Engine, args [][]byte, out *resp.Reply) {
	sections := e.briefedSections()
	if e.logged {
		for _, steady := range e.steadySections() {
			switch i := slices.IndexFunc(sections, func(s infoSection) bool { return s.name == steady.name }); {
			case i < 0:
				sections = append(sections, steady)
			case describesRole(steady.name):
				sections[i] = steady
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
	case texts != nil, e.briefed():
		out.Verbatim("txt", strings.Join(texts, "\r\n"))
	case e.logged:
		out.Error("ERR " + errNotSteady)
	default:
		askServer(e, args, out)
	}
}

// lastSave: LASTSAVE
func lastSave(e *Engine, args [][]byte, out *resp.Reply) {
	_, rest, known := strings.Cut(string(e.conditions.Info), "\nrdb_last_save_time:")
	if !known && !e.briefed() {
		askServer(e, args, out)
		return
	}
	e.spend(len(e.conditions.Info))
	digits, _, _ := strings.Cut(rest, "\r")
	seconds, _ := strconv.ParseInt(digits, 10, 64)
	out.Int(seconds)
}

// listenersLevel is the first level on which the Conditions of a script meet all its Needs.
const listenersLevel = 7

// briefed reports whether the script is in a log, and its conditions lack no fact that it uses.
func (e *Engine) briefed() bool { return e.logged && !e.call.Below(listenersLevel) }
