package indexset

import (
	"bytes"
	"errors"
	"fmt"

	"duva/persist/rdb"
	"duva/resp"
)

// Aux is the name of the RDB AUX fields that each hold one stored definition. Other servers ignore them.
const Aux = "duva-search-index"

// Command decodes a stored definition into its FT.CREATE command. The arguments alias text.
func Command(text []byte) ([][]byte, error) {
	args, rest, ok := resp.CutCommand(nil, text)
	if !ok || len(rest) > 0 || len(args) < 2 || string(args[0]) != "FT.CREATE" {
		return nil, errors.New("the definition of an index is damaged")
	}
	return args, nil
}

// Parse decodes a stored definition.
func Parse(text []byte) (*Definition, error) {
	args, err := Command(text)
	if err != nil {
		return nil, err
	}
	d, err := Define(args)
	if err != nil {
		return nil, fmt.Errorf("index %.100q: %w", args[1], err)
	}
	return d, nil
}

// WithText is like With, but takes a stored definition.
func (s *Set) WithText(text []byte) (*Set, error) {
	d, err := Parse(text)
	if err != nil {
		return nil, err
	}
	return s.With(d)
}

// AppendAux appends the definitions as RDB AUX fields.
func (s *Set) AppendAux(b []byte) []byte {
	for _, d := range s.All() {
		b = rdb.AppendAux(b, Aux, d.Text)
	}
	return b
}

// File returns an RDB file that contains the definitions and no keys.
func (s *Set) File(header rdb.Header) []byte {
	var file bytes.Buffer
	w := rdb.NewWriter(&file, true)
	_, _ = w.Write(s.AppendAux(rdb.AppendHeader(nil, header))) // a bytes.Buffer never fails
	_ = w.Finish()
	return file.Bytes()
}

// ParseFile decodes the output of File.
func ParseFile(file []byte) (s *Set, err error) {
	r := rdb.NewReader(bytes.NewReader(file), rdb.Options{Size: int64(len(file))})
	for {
		e, err := r.Next()
		if err == nil && e.Kind == rdb.KindAux && string(e.Key) == Aux {
			s, err = s.WithText(e.Value)
		}
		switch {
		case err != nil:
			return nil, err
		case e.Kind == rdb.KindEnd:
			return s, nil
		}
	}
}
