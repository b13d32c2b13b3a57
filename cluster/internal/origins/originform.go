package origins

import (
	"cmp"
	"slices"

	"duva/cache"
	"duva/cluster/origin"
	"duva/config"
)

// A write behind has its reply before the origin sees it, so it is refused beforehand if the origin cannot store its
// value. The leader does so if the arguments suffice. Otherwise, as for RENAME, each replica decides when it applies
// the entry, whose preamble has the forms of the lines.

// form returns the values that the origin stores.
func (a *originActor) form() (form cache.OriginForm) {
	table, known := a.port.(origin.Tabular)
	switch rows := known && table.StoresRows(); {
	case !a.line.Writes() || a.line.Types() == config.AllTypes:
		return 0
	case a.line.Types() == "strings":
		form = cache.HoldsStrings
	case !rows:
		form = cache.HoldsStrings | cache.HoldsHashes
	case a.line.As == "hash":
		form = cache.HoldsHashes
	default:
		form = cache.HoldsObjects
	}
	if storesDeadlines(a.line) {
		form |= cache.HoldsDeadlines
	}
	return form
}

// storesDeadlines reports whether EXPIRE and its relatives set a column of a line, which may be nil.
func storesDeadlines(line *config.Origin) bool {
	return line != nil && line.Writes() && line.Expires != "" && line.Expires != "no"
}

// recordsDeadlines reports whether replicas take each PEXPIREAT for a key of a line as the write of a client.
func recordsDeadlines(line *config.Origin) bool { return storesDeadlines(line) && line.Behind }

// keepsTTL reports whether a call replaces values and keeps their deadlines.
func keepsTTL(c *cache.Call) bool {
	return slices.ContainsFunc(c.SetOptions(), func(o []byte) bool { return cache.Is(o, "keepttl") })
}

// Form implements cache.OriginForms.
func (l *fetches) Form(key []byte) cache.OriginForm {
	n := l.table.Line(key)
	if n < 0 || !l.actor.node.origins[n].line.Through {
		return 0
	}
	return l.actor.node.origins[n].form()
}

// Form implements cache.OriginForms.
func (l *backlogs) Form(key []byte) cache.OriginForm {
	if line := l.line(key); line != nil {
		return line.form
	}
	return 0
}

// formsSign begins the last word of a preamble, which has formZero plus the form of each line. Earlier releases take it
// for a further line without `write behind`, which has no effect.
const (
	formsSign = '~'
	formZero  = 'A'
)

func (n *Engine) formsWord() []byte {
	word := []byte{formsSign}
	for _, o := range n.origins {
		word = append(word, formZero+byte(o.form()))
	}
	return word
}

// refusal returns the error for a write of a client that must not enter the log, or "".
func (f *flights) refusal(c *cache.Call, now cache.Millis) string {
	for i := 0; i < len(c.Keys) && c.Cmd.Flags&cache.Write != 0; i++ {
		k := &c.Keys[i]
		n := f.node.fetchesOf(k).table.Line(k.Bytes)
		if n < 0 || !c.InZero(i) {
			continue
		}
		o := f.node.origins[n]
		if !o.line.Writes() || !c.Alters(i) && !(c.Retimes() && storesDeadlines(o.line)) {
			continue
		}
		if b := f.node.owing(k); b != nil && (b.pattern != o.line.Pattern || !o.line.Behind) {
			return "ORIGIN refused: the key has an unsent write of the earlier line " + b.pattern + ", which would " +
				"overwrite this one; start with that line and send ORIGIN WAIT, or see ORIGIN UNSENT and ORIGIN DROP"
		}
		if !o.line.Behind || c.Cmd.Flags&cache.Module != 0 || c.Cmd.Handler != nil { // these have errors of their own
			continue
		}
		fault := cmp.Or(deletionRefusal(c, o.line, now), o.form().Refusal(nil, c, i))
		if fault != "" {
			return fault
		}
	}
	return ""
}
