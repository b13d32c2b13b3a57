package testnode

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var recommendedSettings = []struct{ name, value string }{
	{"maxmemory", "4gb"}, {"maxmemory-policy", "allkeys-lhd"}, {"compression", "yes"},
}

// RecommendedFlags returns the recommended settings for a cache, as command-line flags.
func RecommendedFlags() []string { return withRecommended(nil) }

func withRecommended(flags []string) []string {
	for _, s := range recommendedSettings {
		if !slices.Contains(flags, "--"+s.name) {
			flags = slices.Concat(flags, []string{"--" + s.name, s.value})
		}
	}
	return flags
}

// Recommended selects the tests in a package whose servers run with the recommended settings, and compress every value
// that they can, however short. A test's own flags take precedence. TEST_RECOMMENDED=all or none overrides the
// selection.
type Recommended struct{ names *regexp.Regexp }

// Recommend selects the tests whose names start with "Test" followed by one of the given regular expressions.
func Recommend(patterns ...string) Recommended {
	return Recommended{regexp.MustCompile("^Test((" + strings.Join(patterns, ")|(") + "))")}
}

// Has reports whether a test is selected.
func (r Recommended) Has(t testing.TB) bool {
	choice := os.Getenv("TEST_RECOMMENDED")
	return choice == "all" || choice != "none" && r.names.MatchString(t.Name())
}

// Flags completes the flags for an in-process node. The node's Ports.CompressAll should be set to the result of Has.
func (r Recommended) Flags(t testing.TB, flags []string) []string {
	if !r.Has(t) {
		return flags
	}
	return withRecommended(flags)
}

// Environment returns the environment for a server in its own process.
func (r Recommended) Environment(t testing.TB) []string {
	variables := os.Environ()
	if !r.Has(t) {
		return variables
	}
	for _, s := range recommendedSettings {
		variables = append(variables, "DUVA_"+strings.ToUpper(strings.ReplaceAll(s.name, "-", "_"))+"="+s.value)
	}
	return append(variables, "TEST_COMPRESS_ALL=yes")
}
