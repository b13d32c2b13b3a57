package stream

import "slices"

// mostCounted is the number of nodes from which on RadixNodes estimates.
const mostCounted = 10_000

// RadixNodes returns the number of nodes that the radix tree of Redis has for this stream. Only XINFO shows it.
func (s *Stream) RadixNodes() int {
	if s.Nodes == 0 {
		return 1
	}
	n := min(s.Nodes, mostCounted)
	ids := make([][idBytes]byte, 0, n)
	s.m.Each(1, n, false, func(k uint64, name, _ []byte) bool {
		ids = append(ids, [idBytes]byte(appendID(nil, idOf(k, name, idBits, seqBits))))
		return true
	})
	return radixNodes(ids, 0) * s.Nodes / n
}

const idBytes = 16

// radixNodes returns the number of nodes below the one that leads to some ids, which are ascending and have at bytes in common.
// Bytes without a branch are in one node.
func radixNodes(ids [][idBytes]byte, at int) (n int) {
	first, last := &ids[0], &ids[len(ids)-1]
	from := at
	for at < idBytes && first[at] == last[at] {
		at++
	}
	if n = 1; at > from {
		n++
	}
	if at == idBytes {
		return n
	}
	for len(ids) > 0 {
		b := ids[0][at]
		end := slices.IndexFunc(ids, func(id [idBytes]byte) bool { return id[at] != b })
		if end < 0 {
			end = len(ids)
		}
		n += radixNodes(ids[:end], at+1)
		ids = ids[end:]
	}
	return n
}
