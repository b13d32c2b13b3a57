package jsondoc

import (
	"cmp"
	"slices"
)

// Merge appends doc with an RFC 7396 merge patch applied to each match. If matches are nested, the inner ones are
// patched first. Merge reorders matches. The error is ErrTooLarge or ErrTooMuchEffort.
func (w *Workspace) Merge(dst []byte, doc Value, matches []Match, patch Value) (Value, error) {
	slices.SortFunc(matches, func(a, b Match) int {
		w.Elapse(valueEffort)
		return cmp.Compare(a.start, b.start)
	})
	maxSize := min(int64(len(doc))+int64(len(matches))*int64(len(patch)), MaxBytes)
	if !w.reserve(&w.taken.output, int(maxSize)) {
		return dst, ErrTooLarge
	}
	base := len(dst)
	dst = w.mergeWithin(Grow(dst, len(doc)+len(patch)), doc, Match{end: int32(len(doc))},
		slices.Compact(matches), patch)
	if len(dst)-base > MaxBytes {
		return dst[:base], ErrTooLarge
	}
	return dst, w.Err()
}

// mergeWithin appends the value at outer, with patch applied to the sorted matches inside it. It stops early if it
// exceeds a limit.
func (w *Workspace) mergeWithin(dst []byte, doc Value, outer Match, matches []Match, patch Value) []byte {
	base, at := len(dst), outer.start
	for len(matches) > 0 && len(dst)-base <= MaxBytes && !w.exhausted() {
		m, n := matches[0], 1
		for n < len(matches) && matches[n].start < m.end {
			n++
		}
		target := m.In(doc)
		if n > 1 && target.Kind() == Object && patch.Kind() == Object {
			if target = w.mergeWithin(nil, doc, m, matches[1:n], patch); len(target) > MaxBytes {
				return append(dst, target...)
			}
		}
		dst = w.appendMerged(w.Append(dst, doc[at:m.start]), target, patch)
		at, matches = m.end, matches[n:]
	}
	return w.Append(dst, doc[at:outer.end])
}

// appendMerged appends target with a patch applied. A nil target stands for a value that does not exist.
func (w *Workspace) appendMerged(dst []byte, target, patch Value) []byte {
	if patch.Kind() != Object {
		return w.Append(dst, patch)
	}
	if target == nil || target.Kind() != Object {
		target = Value("{}")
	}
	dst = append(dst, '{')
	index := w.index(patch)
	for c := w.Children(target); c.Next(); {
		m := index.find(c.Name())
		if m == nil {
			dst = append(w.Append(dst, target[c.lead:c.end]), ',')
			continue
		}
		m.marked = true
		dst = w.appendMergedMember(dst, c.Value(), patch, *m)
	}
	for _, m := range index.members {
		if !m.marked {
			dst = w.appendMergedMember(dst, nil, patch, m)
		}
	}
	index.release()
	if dst[len(dst)-1] == ',' {
		dst = dst[:len(dst)-1]
	}
	return append(dst, '}')
}

// appendMergedMember appends the patch's member m, with its value merged into target, followed by a comma. It appends
// nothing if m's value is null, which deletes the member.
func (w *Workspace) appendMergedMember(dst []byte, target, patch Value, m member) []byte {
	if m.value(patch).Kind() == Null {
		return dst
	}
	dst = w.Append(dst, patch[m.lead:m.start])
	return append(w.appendMerged(dst, target, m.value(patch)), ',')
}
