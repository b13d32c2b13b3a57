package cache

import (
	"bytes"
	"cmp"
	"slices"

	"duva/cache/types"
	"duva/persist/rdb"
	"duva/resp"
)

// maxInOneRun is an upper bound on the length of a hash, set or sorted set that is not stored as a tree.
const maxInOneRun = 512

// hashedElement is an element together with its position in scan order.
type hashedElement struct {
	position    uint32
	name, value []byte
}

// widenCompact makes a scan of a tree return all elements at once if OBJECT ENCODING reports a compact encoding, as
// Redis does. Logged scripts must not depend on the reported encoding, so scanSmall handles those.
func (s *Space) widenCompact(c *Call, v *types.Container, e *elementScan) {
	if c.Below(loggedScanLevel) || c.scansAlike() || !v.Large() {
		return
	}
	if it, _ := s.find(c, &c.Keys[0]); it.shownEncoding(c) != it.row().large {
		e.count = max(e.count, v.Len()+1)
	}
}

// formerTTLLevel is the first feature level at which a logged script scans a hash with no field TTLs left as a plain
// hash. Such a hash is plain on a replica that loaded it from a snapshot.
const formerTTLLevel = 6

// scanSmall handles a scan of a container with few elements, and reports whether it replied.
//
// Redis returns all elements at once only for compact encodings. In Duva, whether a container is stored as a tree is
// independent of its reported encoding, and may differ between replicas. So scanSmall decides by the encoding, and
// returns the same cursors as a tree would.
func (s *Space) scanSmall(c *Call, v *types.Container, e *elementScan) bool {
	if c.Below(loggedScanLevel) || v.Len() > maxInOneRun || v.Large() && !c.scansAlike() {
		return false
	}
	it, _ := s.find(c, &c.Keys[0])
	if first, _ := it.fieldDeadlines(); v.Expiring() && (first != 0 || c.Level < formerTTLLevel) {
		return false
	}
	encoding := it.shownEncoding(c)
	if c.scansAlike() {
		encoding = it.refine(it.usualEncoding(), &defaultEncodings)
	}
	pages := encoding == it.row().large
	if !pages && !c.scansAlike() {
		return false
	}
	page, next := it.hashedElements(c.Reply), uint64(0)
	for _, element := range page {
		s.examined(c, len(element.name)/bytesPerWork)
	}
	if pages {
		page, next = pageOf(page, e.cursor, e.count)
	}
	for _, element := range page {
		if !e.matches(element.name) {
			continue
		}
		c.Reply.Bulk(element.name)
		e.found++
		if !e.namesOnly && it.kind() != KindSet {
			c.Reply.Bulk(element.value)
			e.found++
		}
	}
	s.examined(c, (e.work+v.Len())*matchWork)
	e.finish(c, next)
	return true
}

// hashedElements returns the container's elements in their normal iteration order, for the given reply.
func (it item) hashedElements(reply *resp.Reply) []hashedElement {
	v := it.container()
	all := make([]hashedElement, 0, v.Len())
	var copies keeper
	lasting := func(text []byte) []byte {
		if _, integer := ParseInt(text); integer { // an integer's digits are only valid during the callback
			return copies.keep(text)
		}
		return text
	}
	it.row().each(&v, 0, v.Len(), func(e *rdb.Element) bool {
		element := hashedElement{elementHash(e.Text), lasting(e.Text), lasting(e.Value)}
		if it.kind() == KindSortedSet {
			element.position, element.value = uint32(hash(e.Text, it.d.st.indexKey)), reply.AppendDouble(nil, e.Score)
		}
		all = append(all, element)
		return true
	})
	return all
}

// pageOf returns count elements starting at cursor, plus any that share the last one's position.
func pageOf(all []hashedElement, cursor uint64, count int) (page []hashedElement, next uint64) {
	page = slices.DeleteFunc(all, func(e hashedElement) bool { return uint64(e.position)+1 < cursor })
	slices.SortFunc(page, func(a, b hashedElement) int {
		return cmp.Or(cmp.Compare(a.position, b.position), bytes.Compare(a.name, b.name))
	})
	for n := count; n < len(page); n++ {
		if page[n].position != page[n-1].position {
			return page[:n], uint64(page[n].position) + 1
		}
	}
	return page, 0
}
