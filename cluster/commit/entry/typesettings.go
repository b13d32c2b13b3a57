package entry

import (
	"slices"
	"strconv"

	"duva/cache"
	"duva/cache/typeconfig"
	"duva/cluster/level"
)

// typeSettingsLevel is the first feature level whose headers have the CUCKOO and SERIES options. No command needs them
// below it.
const typeSettingsLevel = 13

// appendTypeSettings appends a header's options for the groups of settings that differ from their defaults.
func appendTypeSettings(words []string, s *typeconfig.Settings, at int) []string {
	integer := func(n int64) string { return strconv.FormatInt(n, 10) }
	float := func(f float64) string { return strconv.FormatFloat(f, 'g', -1, 64) }
	if b := &s.Bloom; !b.IsDefault() {
		words = append(words, "bloom", float(b.Rate), integer(b.Capacity))
	}
	if c := &s.Cuckoo; !c.IsDefault() && at >= typeSettingsLevel {
		words = append(words, "cuckoo", integer(c.InitialSize), integer(c.BucketSize), integer(c.MaxIterations),
			integer(c.Expansion), integer(c.MaxExpansions))
	}
	if t := &s.Series; !t.IsDefault() && at >= typeSettingsLevel {
		words = append(words, "series", integer(t.Retention), integer(t.ChunkBytes), t.Duplicates,
			integer(t.IgnoreTime), float(t.IgnoreValue), t.Compactions.String())
	}
	return words
}

// cutTypeSettings is the inverse of appendTypeSettings. It returns nil if args starts with none of these options. A
// malformed option is left in rest.
func cutTypeSettings(args [][]byte, at int) (_ *typeconfig.Settings, rest [][]byte) {
	s, rest := *typeconfig.Defaults(), args
	cut := func(name string, from, values int, parse func([][]byte) bool) {
		if len(rest) > values && cache.Is(rest[0], name) && at >= from && parse(rest[1:]) {
			rest = rest[1+values:]
		}
	}
	cut("bloom", level.BloomDefaults, 2, func(v [][]byte) bool {
		b := &s.Bloom
		return parseFloat(v[0], &b.Rate) && b.Rate > 0 && b.Rate < 1 && parseAtLeast(v[1], 1, &b.Capacity)
	})
	cut("cuckoo", typeSettingsLevel, 5, func(v [][]byte) bool {
		c := &s.Cuckoo
		return parseAtLeast(v[0], 1, &c.InitialSize) && parseAtLeast(v[1], 1, &c.BucketSize) &&
			parseAtLeast(v[2], 1, &c.MaxIterations) && parseAtLeast(v[3], 0, &c.Expansion) &&
			parseAtLeast(v[4], 1, &c.MaxExpansions)
	})
	cut("series", typeSettingsLevel, 6, func(v [][]byte) bool {
		t := &s.Series
		compactions, err := typeconfig.ParseCompactions(string(v[5]))
		t.Duplicates, t.Compactions = string(v[2]), compactions
		return parseAtLeast(v[0], 0, &t.Retention) && parseAtLeast(v[1], 1, &t.ChunkBytes) &&
			slices.Contains(typeconfig.DuplicatePolicies, t.Duplicates) && parseAtLeast(v[3], 0, &t.IgnoreTime) &&
			parseFloat(v[4], &t.IgnoreValue) && t.IgnoreValue >= 0 && err == nil
	})
	if len(rest) == len(args) {
		return nil, args
	}
	return new(s), rest
}

func parseAtLeast(text []byte, least int64, to *int64) (ok bool) {
	*to, ok = cache.ParseInt(text)
	return ok && *to >= least
}

func parseFloat(text []byte, to *float64) bool {
	f, err := strconv.ParseFloat(string(text), 64)
	*to = f
	return err == nil
}
