package autodepends

import (
	"fmt"
	"slices"
	"strings"

	"duva/cluster/internal/sliceutil"
	"duva/config"
)

// Auto is the word in the option depends that asks for derived dependencies, unless a table has this name.
const Auto = "auto"

// IsAuto reports whether a dependency is the word Auto.
func IsAuto(d config.Dependency) bool { return d.Table == Auto && d.Columns == nil }

// Analysis is what a database tells about a query.
type Analysis struct {
	Query                 // Opaque if Illegible is set
	TranslateErr error    // why the query has no translation
	Tables       []string // all that it reads; see Query.Dependencies
	Unfollowed   []string // other sources of data, such as "the function f()"
}

// Result has the dependencies of a line. It never changes.
type Result struct {
	Depends  []config.Dependency // those in force
	Derived  bool                // they are not simply those of the settings
	Warnings []string            // the reasons why keys may stay old
	Remark   string              // the reason why no table has exact keys, if the query is illegible
}

// Resolve returns the dependencies of a line. If auto is set, the derived ones replace the word Auto. written are all
// others.
func (a *Analysis) Resolve(s *config.Origin, auto bool, explicit []Explicit) *Result {
	stars := strings.Count(s.Pattern, "*")
	r := &Result{Depends: s.Depends, Derived: auto}
	if auto {
		r.Depends = append(a.Dependencies(stars, a.Tables), slices.DeleteFunc(slices.Clone(s.Depends), IsAuto)...)
	} else {
		r.Warnings = a.Check(stars, explicit)
	}
	if a.TranslateErr != nil {
		r.Remark = a.TranslateErr.Error()
	}
	// A dependency on a table that the query does not read shows that the user has thought of the functions.
	covered := slices.ContainsFunc(explicit, func(x Explicit) bool { return !slices.Contains(a.Tables, x.Table) })
	if len(a.Unfollowed) > 0 && !covered {
		r.Warnings = append(r.Warnings, fmt.Sprintf("the query may read tables without depends through %s",
			strings.Join(a.Unfollowed, " and ")))
	}
	return r
}

// Options returns the derived dependencies in the syntax of the settings, or "".
func (r *Result) Options() string {
	if !r.Derived {
		return ""
	}
	options := sliceutil.Map(r.Depends, formatOption)
	if r.Remark != "" {
		options = append(options, "("+r.Remark+")")
	}
	return strings.Join(options, " ")
}

// spell returns a dependency as an option.
func formatOption(d config.Dependency) string {
	text := d.Table
	if d.Columns != nil {
		text = strings.TrimSpace(text + "(" + strings.Join(d.Columns, ",") + ") " + d.Query)
	}
	return "depends '" + strings.ReplaceAll(text, "'", `\'`) + "'"
}

// Equal reports whether two lists have the same dependencies in the same order.
func Equal(a, b []config.Dependency) bool { return slices.EqualFunc(a, b, same) }

func same(a, b config.Dependency) bool {
	return a.Table == b.Table && a.Query == b.Query && slices.Equal(a.Columns, b.Columns)
}
