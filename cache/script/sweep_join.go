package script

import (
	"bytes"
	"cmp"
	"slices"

	"duva/resp"
)

// Sweep merges the replies of a call that runs once per shard; see sweep.go.
type Sweep struct {
	blank resp.Value // the script's result when its scans find nothing
	proto int8

	results  []resp.Value // the parts' results, except errors and those equal to blank
	patterns []byte       // see reportPatterns; nil until a part has reported
	errText  string       // the first error

	found, used, wrote bool // true if set in any sweepPart
}

// Part returns the call to send to the shard that owns tag, a hash tag including its braces.
func (*Sweep) Part(args [][]byte, tag string) [][]byte {
	return WithAnchor(args, []byte(sweepAnchor+tag))
}

// Add records the reply to a part, and returns the end slot (exclusive) of the shard that it covered. ok is false if
// the reply is not a report, which happens if that shard's leader has not reached sweepLevel yet.
func (s *Sweep) Add(reply resp.Value) (end int, ok bool) { return s.addPacked(s.pack(reply)) }

// addPacked is like Add for a reply whose long arrays are packed; see sweep_packed.go.
func (s *Sweep) addPacked(reply resp.Value) (end int, ok bool) {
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
	// Ignore a blank result, even an error that is only due to an empty shard, as from DEL with no keys.
	case equal(result, s.blank) && (empty || !failed):
	case failed:
		s.errText = cmp.Or(s.errText, result.Err())
	default:
		s.results = append(s.results, result)
	}
	if s.patterns != nil && !bytes.Equal(s.patterns, report[reportPatterns].Text) {
		s.errText = cmp.Or(s.errText, errSweepPatterns)
	}
	s.patterns = report[reportPatterns].Text
	return int(report[reportEnd].Int), true
}

// Wrote reports whether a part has run a write.
func (s *Sweep) Wrote() bool { return s.wrote }

// OnlyScanned reports whether the caller should run the script again, unmodified, because no part used a key and the
// merged reply may be wrong. The parts have then had no effect. The new run gives the exact result if it sees all keys
// (seesAll), and an error otherwise.
func (s *Sweep) OnlyScanned(seesAll bool) bool {
	switch {
	case s.used:
		return false
	case seesAll:
		return s.found || s.errText != "" || s.results != nil || s.patterns == nil
	}
	return s.found && s.errText == "" && s.results != nil
}

// Join appends the merged reply for the client.
func (s *Sweep) Join(to *resp.Reply) { appendPacked(to, s.reply()) }

// reply returns the merged reply.
func (s *Sweep) reply() resp.Value {
	result, ok := s.joined(s.blank, s.results)
	if !ok {
		s.errText = cmp.Or(s.errText, errSweepReplies)
	}
	errText := s.errText
	switch {
	case errText == "":
		return result
	case s.wrote:
		errText = "UNKNOWN the script has changed keys, but perhaps not all: " + errText
	}
	return resp.Value{Kind: resp.KindError, Text: []byte(errText)}
}

// joined merges results by adding integers and concatenating arrays. Other results must be equal. Results equal to
// blank are ignored, so a constant such as 1 is not summed. If blank is a non-empty array, the arrays are merged
// element by element.
func (s *Sweep) joined(blank resp.Value, results []resp.Value) (whole resp.Value, ok bool) {
	results = slices.DeleteFunc(results, func(v resp.Value) bool { return equal(v, blank) })
	switch {
	case len(results) == 0:
		return blank, true
	case len(results) == 1:
		return results[0], true
	case blank.Kind == resp.KindArray && (len(blank.List) > 0 || blank.Int > 0):
		return s.joinedElements(elementsOf(blank), results)
	case !slices.ContainsFunc(results, func(v resp.Value) bool { return v.Kind != resp.KindArray }):
		return s.concatenate(results), true
	}
	whole = results[0]
	for _, v := range results[1:] {
		switch {
		case v.Kind == resp.KindInt && whole.Kind == resp.KindInt:
			whole.Int += v.Int
		case !equal(v, whole):
			return whole, false
		}
	}
	return whole, true
}

func (s *Sweep) joinedElements(blanks, results []resp.Value) (whole resp.Value, ok bool) {
	columns := make([][]resp.Value, len(blanks))
	for _, v := range results {
		elements := elementsOf(v)
		if len(elements) != len(blanks) {
			return whole, false
		}
		for i, element := range elements {
			columns[i] = append(columns[i], element)
		}
	}
	for i, blank := range blanks {
		element, ok := s.joined(blank, columns[i])
		if !ok {
			return whole, false
		}
		whole.List = append(whole.List, element)
	}
	return s.concatenate([]resp.Value{whole}), true
}

func equal(a, b resp.Value) bool {
	return a.Kind == b.Kind && a.Null == b.Null && a.Int == b.Int && bytes.Equal(a.Text, b.Text) &&
		slices.EqualFunc(a.List, b.List, equal)
}
