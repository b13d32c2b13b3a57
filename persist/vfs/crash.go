package vfs

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"slices"
)

// PowerCut ends the process that used the disk, and turns the power on again. It closes all handles and releases all
// locks. Pick decides which pending changes survive; they are then durable.
func (s *Sim) PowerCut() {
	left := s.Survivors(s.pick)
	s.Kill()
	s.load(left)
}

// Kill ends the process that used the disk. The system keeps running: all writes stay visible, and pending changes stay
// pending.
func (s *Sim) Kill() {
	s.off = false
	s.life++
	s.handles = nil
	s.locks = map[string]int{}
}

// Seen returns the visible content of the disk.
func (s *Sim) Seen() *Image {
	return s.image(s.names, func(n *node) []byte { return n.view.bytes() })
}

// Durable returns the content after a power cut that loses all pending changes.
func (s *Sim) Durable() *Image {
	return s.image(s.durable, func(n *node) []byte { return n.durable.bytes() })
}

// Survivors returns a possible content after a power cut now, as pick decides, and does not change the disk. Together
// with Each it returns all possible contents.
func (s *Sim) Survivors(pick Pick) *Image {
	names := maps.Clone(s.durable)
	for _, op := range s.pending {
		if pick(2) == 0 {
			op.do(names)
		}
	}
	return s.image(names, func(n *node) []byte { return n.survive(&s.Faults, pick) })
}

func (s *Sim) image(names map[string]*node, content func(*node) []byte) *Image {
	m := &Image{files: map[string][]byte{}, dirs: map[string]bool{}}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		m.files[name] = content(names[name])
	}
	maps.Copy(m.dirs, s.dirs)
	delete(m.dirs, ".")
	return m
}

// Flip inverts bits of a byte in a file, as a damaged disk does.
func (s *Sim) Flip(name string, off int, mask byte) { s.names[name].flip(off, mask) }

// survive returns a possible content of the file after a power cut. Its size is one that the file had since the last
// sync. Each page is in one of its states since then, or torn between the first and the last state.
func (n *node) survive(f *Faults, pick Pick) []byte {
	if len(n.pending) == 0 || f.Clean {
		return n.durable.bytes()
	}
	size := n.sizes()
	survivor := n.durable.clone()
	survivor.resize(size[pick(len(size))])
	out := survivor.bytes()
	if grown := int(n.durable.size); f.Stale && len(out) > grown && pick(2) == 1 {
		garbage(out[grown:], uint64(grown))
	}
	history := n.history()
	for _, at := range slices.Sorted(maps.Keys(history)) {
		page := make([]byte, pageBytes)
		if at < int64(len(out)) {
			copy(page, out[at:])
			f.survivePage(page, at, history[at], pick)
			copy(out[at:], page)
		}
	}
	return out
}

// sizes returns all sizes of the file since the last sync, the newest first.
func (n *node) sizes() []int64 {
	all := []int64{n.durable.size}
	for _, c := range n.pending {
		if c.bytes == 0 && !slices.Contains(all, c.off) {
			all = append(all, c.off)
		}
	}
	slices.Reverse(all)
	return all
}

// history returns the pending changes of each page, by the offset of the page.
func (n *node) history() map[int64][]change {
	pages := map[int64][]change{}
	size := n.durable.size
	for _, c := range n.pending {
		if c.bytes > 0 {
			at := c.off - c.off%pageBytes
			pages[at] = append(pages[at], c)
			continue
		}
		for at := c.off - c.off%pageBytes; at < size; at += pageBytes { // truncated bytes become zeros
			pages[at] = append(pages[at], c)
		}
		size = c.off
	}
	return pages
}

// survivePage changes a page from its first state to a surviving one.
func (f *Faults) survivePage(page []byte, at int64, changes []change, pick Pick) {
	last := bytes.Clone(page)
	for _, c := range changes {
		c.do(last, at)
	}
	tears := f.tears(page, last)
	ways := 2
	if f.Garbage {
		ways = 3
	}
	switch way := pick(len(changes) + 1 + ways*len(tears)); {
	case way == 0:
		copy(page, last)
	case way <= len(changes): // 1 is the first state, larger numbers are later ones
		for _, c := range changes[:way-1] {
			c.do(page, at)
		}
	default:
		way -= len(changes) + 1
		cut := tears[way/ways] * sectorBytes
		switch way % ways {
		case 0:
			copy(page[:cut], last)
		case 1:
			copy(page[cut:], last[cut:])
		case 2:
			copy(page[:cut], last)
			garbage(page[cut:min(cut+sectorBytes, pageBytes)], uint64(at)+uint64(cut))
		}
	}
}

// tears returns the sectors before which a tear makes a difference.
func (f *Faults) tears(a, b []byte) []int {
	differs := func(s int) bool {
		return !bytes.Equal(a[s*sectorBytes:(s+1)*sectorBytes], b[s*sectorBytes:(s+1)*sectorBytes])
	}
	first, last := 0, pageBytes/sectorBytes-1
	for ; first <= last && !differs(first); first++ {
	}
	for ; last > first && !differs(last); last-- {
	}
	var all []int
	for _, t := range f.Tears {
		if first < t && t <= last {
			all = append(all, t)
		}
	}
	return all
}

// do applies the change to the page at offset at.
func (c change) do(page []byte, at int64) {
	if c.bytes > 0 {
		c.data.read(page[c.off-at:][:c.bytes], 0)
		return
	}
	clear(page[max(0, c.off-at):])
}

// garbage fills p with random bytes, which depend only on the seed.
func garbage(p []byte, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 0x6a7b))
	for i := range p {
		p[i] = byte(r.Uint32())
	}
}
