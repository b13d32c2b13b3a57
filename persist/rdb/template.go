package rdb

import "fmt"

// In Redis 8.10, compact hashes share their field names through a template. A file contains each template once, whereas
// a DUMP payload includes its own field names. The layouts below use these building blocks:
//
//	names   count, strings
//	fields  fieldsPacked and a listpack, or fieldsPlain and names
const (
	opTemplate = 242 // id, names

	typePackedWithFields  = 29 // fields, a listpack of an unused id and the values
	typePackedOfTemplate  = 30 // a listpack of the id and the values
	typeStringsWithFields = 31 // fields, values
	typeStringsOfTemplate = 32 // id, values

	fieldsPacked = 0
	fieldsPlain  = 1
)

func errTemplate(why string) error { return fmt.Errorf("%w compact hash: %s", ErrPacked, why) }

// template reads a template, and keeps it until the end of the file.
func (r *Reader) template() error {
	id, err := r.src.length()
	if err != nil {
		return err
	}
	if r.templates[id] != nil {
		return errTemplate("two templates have the same id")
	}
	if r.templates == nil {
		r.templates = map[uint64][][]byte{}
	}
	r.templates[id], err = r.fieldNames(fieldsPlain)
	return err
}

// fieldNames reads one or more distinct field names.
func (r *Reader) fieldNames(form uint64) (names [][]byte, err error) {
	var n int64
	next := r.nextString
	switch form {
	case fieldsPacked:
		next = r.nextEntry
		n, err = r.openListpack()
	case fieldsPlain:
		n, err = r.src.announced("fields", 1)
	default:
		err = errTemplate("its fields have an unknown form")
	}
	if err != nil {
		return nil, err
	}
	if n == 0 {
		return nil, errTemplate("it has no fields")
	}
	seen := map[string]bool{}
	for range n {
		name, err := next()
		if err != nil {
			return nil, err
		}
		if seen[string(name)] {
			return nil, errTemplate("a field is there twice")
		}
		seen[string(name)] = true
		names = append(names, owned(name))
	}
	return names, nil
}

// compactHash starts reading a hash of types 29 to 32.
func (r *Reader) compactHash(t Type, e *Event) error {
	names, err := r.leadingNames(t)
	next := r.nextString
	if err == nil && (t == typePackedWithFields || t == typePackedOfTemplate) {
		next = r.nextEntry
		names, err = r.packedValues(names)
	}
	if err != nil {
		return err
	}
	e.Items = int64(len(names))
	r.elements.supply(e.Items, func() (field Element, err error) {
		field.Text, names = names[0], names[1:]
		field.Value, err = next()
		return field, err
	})
	return nil
}

// leadingNames reads the fields or template ID that precede the values, and returns the field names. It returns nil for
// typePackedOfTemplate, whose ID is inside the listpack.
func (r *Reader) leadingNames(t Type) ([][]byte, error) {
	if t == typePackedOfTemplate {
		return nil, nil
	}
	n, err := r.src.length()
	switch {
	case err != nil:
		return nil, err
	case t == typeStringsOfTemplate:
		return r.namesOf(n)
	}
	return r.fieldNames(n)
}

// packedValues opens the listpack that holds the values, and returns the field names. If the names argument is nil,
// they come from the template whose ID starts the listpack.
func (r *Reader) packedValues(names [][]byte) ([][]byte, error) {
	n, err := r.openListpack()
	if err != nil {
		return nil, err
	}
	id, _, err := r.elements.packed.next()
	if err != nil || !id.number {
		return nil, errTemplate("the id of its template is missing")
	}
	if names == nil {
		names, err = r.namesOf(uint64(id.n))
	}
	if err == nil && n-1 != int64(len(names)) {
		err = errTemplate(fmt.Sprintf("it has %d values for %d fields", n-1, len(names)))
	}
	return names, err
}

func (r *Reader) namesOf(id uint64) ([][]byte, error) {
	if r.templates[id] == nil {
		return nil, errTemplate(fmt.Sprintf("there is no template %d", id))
	}
	return r.templates[id], nil
}

// openListpack reads and checks a listpack for nextEntry, and returns the number of its entries.
func (r *Reader) openListpack() (int64, error) {
	c := &r.elements
	b, err := r.src.part(&c.space)
	if err == nil {
		err = c.packed.open(listpack, b)
	}
	trial := c.packed
	for more := err == nil; more; {
		_, more, err = trial.next()
	}
	return int64(trial.read), err
}

func (r *Reader) nextEntry() ([]byte, error) {
	entry, _, err := r.elements.packed.next()
	return entry.bytes(&r.valueSpace), err
}

func (r *Reader) nextString() ([]byte, error) { return r.src.part(&r.valueSpace) }
