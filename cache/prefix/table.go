package prefix

import (
	"slices"
	"strings"
)

const (
	// Rest is the class of the keys that have none of the prefixes. Its name is empty.
	Rest = 0
	// MaxClasses limits the number of classes in a Table, including Rest. If a prefix doesn't fit, its keys fall into
	// the class of a shorter prefix, or into Rest.
	MaxClasses = 48
	// MaxBytes limits the length of a prefix. Learn ignores the rest of a name.
	MaxBytes = 128
)

// Table assigns each key to a class. It is immutable. A nil Table has only the class Rest.
type Table struct {
	names   []string          // sorted, so Rest's empty name comes first
	shorter [MaxClasses]uint8 // for each class, the class whose name is its longest proper prefix
}

// newTable returns a table with Rest and the given prefixes, which must be distinct.
func newTable(prefixes []string) *Table {
	t := &Table{names: append([]string{""}, prefixes...)}
	slices.Sort(t.names)
	for class := 1; class < len(t.names); class++ {
		shorter := uint8(class - 1)
		for !strings.HasPrefix(t.names[class], t.names[shorter]) {
			shorter = t.shorter[shorter]
		}
		t.shorter[class] = shorter
	}
	return t
}

// Len returns the number of classes, including Rest.
func (t *Table) Len() int {
	if t == nil {
		return 1
	}
	return len(t.names)
}

// Name returns a class's prefix.
func (t *Table) Name(class int) string {
	if t == nil {
		return ""
	}
	return t.names[class]
}

// Find returns a key's class. It does not allocate.
func (t *Table) Find(key []byte) int {
	class, end := Rest, t.Len()
	for end-class > 1 {
		if middle := (class + end) / 2; t.names[middle] <= string(key) {
			class = middle
		} else {
			end = middle
		}
	}
	// Any name that is a prefix of the key is also a prefix of the last name that sorts at or before the key.
	for ; class != Rest; class = int(t.shorter[class]) {
		if name := t.names[class]; len(name) <= len(key) && name == string(key[:len(name)]) {
			break
		}
	}
	return class
}
