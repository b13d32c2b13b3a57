package script

import (
	"bytes"
	"cmp"
	"slices"

	"duva/resp"
)

// Sweep joins the replies of a call that runs once in each shard: see sweep.go.
type Sweep struct {
	blank resp.Value // the result of the script if its scans find nothing

	results  []resp.Value // those that differ from blank, and are no errors
	patterns []byte       // see reportPatterns; nil: no part has reported
	fault    string       // the first error

	found, used, wrote bool // in any part: see sweepPart
}

// Part returns the call for the shard of a hash tag, which has its braces.
func (*Sweep) Part(args [][]byte, tag string) [][]byte {
	return WithAnchor(args, []byte(sweepAnchor+tag))
}

// Add takes the reply to a part, and returns the slot behind the shard that it has covered. ok is false if the leader
// of that shard has yet to reach the level of sweeps.
func (s *Sweep) Add(reply resp.Value) (end int, ok bool) {
	report := reply.List
	if len(report) != reportLength || string(report[0].Text) != sweepAnchor {
		return 0, false
	}
	has := func(flag int) bool { return string(report[flag].Text) == "true" }
	s.found = s.found || has(reportFound)
	s.used = s.used || has(reportUsed)
	s.wrote = s.wrote || has(reportWrote)

	result := report[reportResult]
	empty := has(reportComplete) && !has(reportFound)
	switch failed := result.Err() != ""; {
	case equal(result, s.blank) && (empty || !failed): // DEL unpack(keys) fails in an empty shard, which is no fault
	case failed:
		s.fault = cmp.Or(s.fault, result.Err())
	default:
		s.results = append(s.results, result)
	}
	if s.patterns != nil && !bytes.Equal(s.patterns, report[reportPatterns].Text) {
		s.fault = cmp.Or(s.fault, errSweepPatterns)
	}
	s.patterns = report[reportPatterns].Text
	return int(report[reportEnd].Int), true
}

// Wrote reports whether a part has run a write.
func (s *Sweep) Wrote() bool { return s.wrote }

// OnlyScanned reports whether the script has used no key in any part, although its result may depend on the scans. It
// was no sweep then, and has had no effect. So the caller runs it undivided, which gives the exact result if seesAll
// is true, and otherwise an error.
func (s *Sweep) OnlyScanned(seesAll bool) bool {
	switch {
	case s.used:
		return false
	case seesAll:
		return s.found || s.fault != "" || s.results != nil || s.patterns == nil
	}
	return s.found && s.fault == "" && s.results != nil
}

// Join appends the reply to the whole call.
func (s *Sweep) Join(to *resp.Reply) {
	result, ok := joined(s.blank, s.results)
	if !ok {
		s.fault = cmp.Or(s.fault, errSweepReplies)
	}
	switch {
	case s.fault != "" && s.wrote:
		to.Error("UNKNOWN the script has changed keys, but perhaps not all: " + s.fault)
	case s.fault != "":
		to.Error(s.fault)
	default:
		to.Value(result)
	}
}

// joined adds integers and concatenates lists. Other results must be equal. Those that equal blank do not count, so a
// constant such as 1 stays as it is. A list that has elements even without keys is joined element by element.
func joined(blank resp.Value, results []resp.Value) (whole resp.Value, ok bool) {
	results = slices.DeleteFunc(results, func(v resp.Value) bool { return equal(v, blank) })
	switch {
	case len(results) == 0:
		return blank, true
	case len(results) > 1 && blank.Kind == resp.KindArray && len(blank.List) > 0:
		return joinedElements(blank, results)
	}
	whole = results[0]
	for _, v := range results[1:] {
		switch {
		case v.Kind == resp.KindInt && whole.Kind == resp.KindInt:
			whole.Int += v.Int
		case v.Kind == resp.KindArray && whole.Kind == resp.KindArray:
			whole.List = append(whole.List, v.List...)
		case !equal(v, whole):
			return whole, false
		}
	}
	return whole, true
}

func joinedElements(blank resp.Value, results []resp.Value) (whole resp.Value, ok bool) {
	whole.Kind = resp.KindArray
	for i := range blank.List {
		var elements []resp.Value
		for _, v := range results {
			if len(v.List) != len(blank.List) {
				return whole, false
			}
			elements = append(elements, v.List[i])
		}
		element, ok := joined(blank.List[i], elements)
		if !ok {
			return whole, false
		}
		whole.List = append(whole.List, element)
	}
	return whole, true
}

func equal(a, b resp.Value) bool {
	return a.Kind == b.Kind && a.Null == b.Null && a.Int == b.Int && bytes.Equal(a.Text, b.Text) &&
		slices.EqualFunc(a.List, b.List, equal)
}
