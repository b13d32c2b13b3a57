package prefix

import (
	"slices"
	"strings"
)

const (
	// Rest is the class of the keys that have none of the prefixes. Its name is empty.
	Rest = 0
	// MaxClasses limits the classes of a Table. The keys of further prefixes belong to a shorter one, or to Rest.
	MaxClasses = 48
	// MaxBytes limits the length of a prefix. Learn ignores the further bytes of a name.
	MaxBytes = 128
)

// Table assigns each key to a class. It never changes. A nil Table has only the class Rest.
type Table struct {
	names   []string          // sorted, so the name of Rest is the first
	shorter [MaxClasses]uint8 // for each class, the one with the longest name that its own name begins with
}

// newTable returns a table with these distinct prefixes, and with Rest.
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

// Name returns the prefix of a class.
func (t *Table) Name(class int) string {
	if t == nil {
		return ""
	}
	return t.names[class]
}

// Find returns the class of a key. It does not allocate.
func (t *Table) Find(key []byte) int {
	class, end := Rest, t.Len()
	for end-class > 1 {
		if middle := (class + end) / 2; t.names[middle] <= string(key) {
			class = middle
		} else {
			end = middle
		}
	}
	// Each prefix of the key is also a prefix of the last name that sorts before the key.
	for ; class != Rest; class = int(t.shorter[class]) {
		if name := t.names[class]; len(name) <= len(key) && name == string(key[:len(name)]) {
			break
		}
	}
	return class
}
