package autodepends

import (
	"fmt"
	"slices"
	"strings"

	"duva/cluster/internal/sliceutil"
	"duva/config"
)

// Auto is the depends value that asks for derived dependencies, unless a table has that name.
const Auto = "auto"

// IsAuto reports whether a dependency is the word Auto.
func IsAuto(d config.Dependency) bool { return d.Table == Auto && d.Columns == nil }

// Analysis is what a driver has learned about a query from the database.
type Analysis struct {
	Query                 // Opaque if TranslateErr is set
	TranslateErr error    // why the query could not be translated
	Tables       []string // every table that the query reads; see Query.Dependencies
	Unfollowed   []string // other possible sources of data, such as "the function f()"
}

// Result holds an origin's resolved dependencies. It is immutable.
type Result struct {
	Depends  []config.Dependency // the dependencies to use
	Derived  bool                // Depends includes derived dependencies
	Warnings []string            // reasons why keys may go stale
	Remark   string              // Analysis.TranslateErr, which explains why every table affects all keys
}

// Resolve returns an origin's dependencies. If auto is set, derived dependencies replace the Auto entry. explicit holds
// the other configured dependencies.
func (a *Analysis) Resolve(s *config.Origin, auto bool, explicit []Explicit) *Result {
	wildcards := strings.Count(s.Pattern, "*")
	r := &Result{Depends: s.Depends, Derived: auto}
	if auto {
		r.Depends = append(a.Dependencies(wildcards, a.Tables), slices.DeleteFunc(slices.Clone(s.Depends), IsAuto)...)
	} else {
		r.Warnings = a.Check(wildcards, explicit)
	}
	if a.TranslateErr != nil {
		r.Remark = a.TranslateErr.Error()
	}
	// A dependency on a table that the query doesn't read directly suggests that the user has already accounted for the
	// functions that it calls, so no warning is needed.
	covered := slices.ContainsFunc(explicit, func(x Explicit) bool { return !slices.Contains(a.Tables, x.Table) })
	if len(a.Unfollowed) > 0 && !covered {
		r.Warnings = append(r.Warnings, fmt.Sprintf("the query may read tables without depends through %s",
			strings.Join(a.Unfollowed, " and ")))
	}
	return r
}

// Options formats the dependencies in configuration syntax, or returns "" if none are derived.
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

// formatOption formats d as a depends option.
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
