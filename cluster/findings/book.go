package findings

import (
	"cmp"
	"slices"
	"time"
)

// Severity says how soon a person should act.
type Severity string

// The severities.
const (
	Critical Severity = "critical" // clients receive errors, writes are missing, or anybody can read the keys
	Warning  Severity = "warning"  // one more fault, or more load, will have that effect
)

// Finding is a thing that needs an operator's attention.
type Finding struct {
	ID       string // names the rule, for alerts
	Severity Severity
	Subject  string        // distinguishes findings of the same rule, for example by the address of a node; mostly ""
	Since    int64         // Unix time in milliseconds
	Lasted   time.Duration // so far, or until its end
	Meaning  string        // one sentence
	Advice   string        // one sentence
	Memory   bool          // it belongs into MEMORY DOCTOR; all others belong into LATENCY DOCTOR
}

// Book knows which findings hold now.
type Book struct{ open []entry }

// entry is a condition that holds, or held a short time ago.
type entry struct {
	Finding
	rule  *rule
	since time.Duration // the first time that it held, by Facts.Now
	held  time.Duration // the last time
	shown bool          // it has held for long enough
}

// mostEntries limits the memory of a Book. Further findings are left out until others end.
const mostEntries = 100

// Update applies all rules to the facts. It returns the findings that have begun and ended since the last call.
func (b *Book) Update(f *Facts) (began, ended []Finding) {
	for i := range rules {
		r := &rules[i]
		r.find(f, func(subject, meaning string) { b.note(f, r, subject, meaning) })
	}
	kept := b.open[:0]
	for _, e := range b.open {
		switch {
		case e.held == f.Now && !e.shown &&
			(f.Now-e.since >= e.rule.after || e.rule.certain != nil && e.rule.certain(f)):
			e.shown = true
			began = append(began, e.Finding)
		case e.held != f.Now && !e.shown:
			continue
		case f.Now-e.held > e.rule.rest:
			ended = append(ended, e.Finding)
			continue
		}
		kept = append(kept, e)
	}
	clear(b.open[len(kept):])
	b.open = kept
	return began, ended
}

// note records that the condition of a rule holds for a subject.
func (b *Book) note(f *Facts, r *rule, subject, meaning string) {
	i := slices.IndexFunc(b.open, func(e entry) bool { return e.rule == r && e.Subject == subject })
	if i < 0 {
		if len(b.open) == mostEntries {
			return
		}
		i = len(b.open)
		b.open = append(b.open, entry{rule: r, since: f.Now, Finding: Finding{ID: r.id, Severity: r.severity, Subject: subject, Since: f.Date, Advice: r.advice, Memory: r.memory}})
	}
	e := &b.open[i]
	e.held, e.Lasted, e.Meaning = f.Now, f.Now-e.since, meaning
}

// Findings returns the findings that hold now: critical ones first, then the oldest first.
func (b *Book) Findings() (list []Finding) {
	for _, e := range b.open {
		if e.shown {
			list = append(list, e.Finding)
		}
	}
	slices.SortStableFunc(list, func(x, y Finding) int {
		return cmp.Or(cmp.Compare(x.Severity, y.Severity), cmp.Compare(x.Since, y.Since)) // "critical" < "warning"
	})
	return list
}
