package types

// These functions add and remove elements. They split blocks that are full, and merge those that are nearly empty.

// insert adds an element at a path, which then leads to it.
func (t *Container) insert(p *path, k uint64, e []byte) {
	size := cost(t.width, len(e))
	var n, all int // elements and bytes of the leaf
	for {
		at := &p[0]
		i := at.i
		n, all = t.head(p)
		most := t.s.leaf
		if at.block == 0 {
			most = max(most, int(t.most))
		}
		if n == 0 || all+size <= most {
			break
		}
		if at.block == 0 {
			t.moveRunToBlock()
			at.block = t.root
			continue
		}
		m, big := n/2, t.runs || size > t.s.leaf/2
		switch {
		case i == n && (n == 1 || big || t.edge(p, true)):
			m = n // a new leaf for the element; the old one stays full
		case i == 0 && (n == 1 || big || t.edge(p, false)):
			m = 0
		case big:
			m = i
		}
		if (m == 0 || m == n) && t.compressedLength(at.block) != 0 {
			t.splitAtEdge(p, k)
			continue
		}
		right := t.split(p, m, k)
		if i > m || m == n {
			at.block, at.i = right, i-m
			p[1].i++
		}
	}
	t.dropFilter(p)
	put(t.change(p[0].block, all+size), t.width, p[0].i, k, e)
	t.add(p, 1, 1)
	if size > t.s.leaf {
		t.gain(size)
	}
}

// moveRunToBlock makes a small container a tree of one leaf.
func (t *Container) moveRunToBlock() {
	t.root = t.alloc(len(t.run))
	copy(t.memory().At(t.root), t.run)
}

// replace changes an element, but not its place in the order. The path is invalid afterwards.
func (t *Container) replace(p *path, k uint64, e []byte) {
	t.dropFilter(p)
	b := t.edit(p[0].block)
	i := p[0].i
	if old := entry(b, t.width, i); len(old) == len(e) {
		copy(old, e)
		return
	}
	cut(b, t.width, i, i+1)
	t.add(p, 1, -1)
	t.insert(p, k, e)
	t.fit(p[0].block)
	t.shrink(p, 0)
}

// edge reports whether a path leads through the last, or the first, child of each block.
func (t *Container) edge(p *path, last bool) bool {
	for l := 1; l <= t.height; l++ {
		if !last && p[l].i > 0 || last && p[l].i < count(t.at(p[l].block))-1 {
			return false
		}
	}
	return true
}

// add changes the numbers of elements on a path, from a level up.
func (t *Container) add(p *path, level, d int) {
	t.size += d
	for l := level; l <= t.height; l++ {
		addBelow(t.edit(p[l].block), p[l].i, d)
	}
}

// split moves the elements of a leaf from m on to a new leaf, which follows it. k is the key of the element for which
// an empty leaf is made.
func (t *Container) split(p *path, m int, k uint64) (right uint32) {
	left := p[0].block
	b := t.at(left)
	n, all := count(b), used(b)
	right = t.alloc(max(headBytes, all-offset(b, t.width, m)+headBytes+(t.width+1)*(n-m)))
	if m < n {
		join(t.memory().At(right), t.at(left), t.width, m, n)
		cut(t.change(left, all), t.width, m, n)
		t.fit(left)
		k = key(t.at(right), t.width, 0)
		t.moved(left, right, 0)
	}
	t.follow(p, 0, item{k, right, uint32(n - m)})
	return right
}

// follow adds a block behind the one on the path, from which it was split. The path stays valid.
func (t *Container) follow(p *path, level int, it item) {
	up := level + 1
	if level == t.height {
		t.root = t.alloc(headBytes + 2*itemBytes)
		t.height++
		p[up].block, p[up].i = t.root, 0
		putItem(t.memory().At(t.root), 0, item{child: p[level].block, below: uint32(t.size)})
	}
	if n, i := count(t.at(p[up].block)), p[up].i; n >= t.s.children {
		m := n / 2
		if i == n-1 {
			m = i // if elements arrive at the end, blocks stay full
		}
		right, total := t.alloc(headBytes+(n-m+1)*itemBytes), 0
		from, to := t.at(p[up].block), t.memory().At(right)
		for j := m; j < n; j++ {
			putItem(to, j-m, itemAt(from, j))
			total += below(from, j)
		}
		k := itemAt(from, m).key
		cutItems(t.change(p[up].block, used(from)), m, n)
		t.fit(p[up].block)
		t.follow(p, up, item{k, right, uint32(total)})
		if i >= m {
			p[up].block, p[up].i = right, i-m
			p[up+1].i++
		}
	}
	b := t.change(p[up].block, used(t.at(p[up].block))+itemBytes)
	addBelow(b, p[up].i, -int(it.below))
	putItem(b, p[up].i+1, it)
}

// remove deletes n elements of a leaf. The path is invalid afterwards.
func (t *Container) remove(p *path, n int) {
	if t.height > 0 && t.compressedLength(p[0].block) != 0 && n == int(t.leafItem(p).below) {
		t.add(p, 1, -n)
		t.free(p[0].block)
		t.drop(p, 1)
		return
	}
	b := t.edit(p[0].block)
	cut(b, t.width, p[0].i, p[0].i+n)
	t.fit(p[0].block)
	t.add(p, 1, -n)
	t.shrink(p, 0)
}

// shrink deletes a block that has become empty, and merges one that is less than a third full with a neighbour.
func (t *Container) shrink(p *path, level int) {
	block := p[level].block
	if level == t.height {
		switch {
		case t.size == 0 && (t.root != 0 || t.Bare()):
			t.Clear()
		case level > 0 && count(t.at(block)) == 1:
			t.root = itemAt(t.at(block), 0).child
			t.height--
			t.free(block)
			p[level-1].block = t.root
			t.shrink(p, level-1)
		}
		return
	}
	b, up := t.at(block), &p[level+1]
	limit := t.s.leaf
	if level > 0 {
		limit = headBytes + t.s.children*itemBytes
	}
	if count(b) == 0 {
		t.free(block)
		t.drop(p, level+1)
		return
	}
	if used(b) >= limit/3 {
		return
	}
	parent := t.at(up.block)
	if count(parent) == 1 {
		return
	}
	if up.i == count(parent)-1 {
		up.i--
	}
	left, right := itemAt(parent, up.i), itemAt(parent, up.i+1)
	size := t.usedBy(left.child) + t.usedBy(right.child) - headBytes
	if size > limit {
		return
	}
	to := t.change(left.child, size)
	if t.s.isCompressed(t.memory(), t.resolve(right.child)) {
		t.changes.Raw, t.changes.Expanded = true, true
	}
	from := t.at(right.child)
	n := count(to)
	if level == 0 {
		join(to, from, t.width, 0, count(from))
		t.moved(right.child, left.child, n)
		t.dropFilter(p)
	} else {
		for i := range count(from) {
			putItem(to, n+i, itemAt(from, i))
		}
		if t.width > 0 { // in a list, the key is the child's own filter
			setKey(to, n, right.key)
		}
	}
	addBelow(t.edit(up.block), up.i, int(right.below))
	t.free(right.child)
	up.i++
	t.drop(p, level+1)
}

// drop removes the child on the path from an inner block.
func (t *Container) drop(p *path, level int) {
	t.s.version++
	b := t.edit(p[level].block)
	cutItems(b, p[level].i, p[level].i+1)
	t.fit(p[level].block)
	t.shrink(p, level)
}

// removeRange deletes n elements from a rank on. Whole subtrees are detached and freed later, except for a few members of a
// large sorted set.
func (t *Container) removeRange(rank, n int) {
	if n == t.Len() {
		t.Clear()
		return
	}
	var entries []uint64 // the entries of the removed members in the index, which loses them together
	many := t.index.root != 0 && n >= manyNames
	if many {
		entries = make([]uint64, 0, n)
	}
	for n > 0 {
		var p path
		t.seek(&p, rank)
		top := 0 // the levels below have a subtree to detach
		for (many || t.index.root == 0) && top < t.height && p[top].i == 0 && below(t.at(p[top+1].block), p[top+1].i) <= n {
			top++
		}
		inLeaf, _ := t.head(&p)
		d := min(n, inLeaf-p[0].i)
		if top > 0 {
			d = below(t.at(p[top].block), p[top].i)
		}
		if many {
			entries = t.appendEntries(entries, rank, d)
		} else {
			t.gone(&p, d)
		}
		n -= d
		if top == 0 {
			t.remove(&p, d)
			continue
		}
		child := itemAt(t.at(p[top].block), p[top].i).child
		t.doom(child, top-1)
		t.add(&p, top+1, -d)
		t.drop(&p, top)
	}
	if many {
		t.unindex(entries)
	}
}
