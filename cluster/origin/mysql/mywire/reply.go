package mywire

import (
	"bytes"
	"cmp"
	"slices"

	"duva/persist/binreader"
)

// maxColumns is the protocol's limit for a prepared statement. A result with more columns closes the connection.
const maxColumns = 1<<16 - 1

// Packets returns the server's next packet, which is valid until the next call.
type Packets func() ([]byte, error)

// Result is the reply to a statement.
type Result struct {
	Columns  []Column
	Rows     [][][]byte
	Affected uint64
	Warnings uint64
}

// Reader reads replies. After an *Error, it is ready for the next reply. After any other error, the connection is
// unusable.
type Reader struct {
	Next     Packets
	Greeting Greeting
}

// next returns the next packet, or an error if it is empty or an error packet.
func (r *Reader) next() (fields, error) {
	payload, err := r.Next()
	if err != nil {
		return fields{}, err
	}
	return fields{binreader.At(payload)}, ParseError(payload)
}

// Statement reads the reply to Prepare. The order argument comes from Rewrite. If the user's SQL has ? placeholders of
// its own, Statement returns both the statement and an *Error, so that the caller can close the statement.
func (r *Reader) Statement(order []int) (*Statement, error) {
	f, err := r.next()
	mark, id, columns, parameters := f.Little(1), f.Little(4), f.Little(2), f.Little(2)
	if err != nil || f.Bad || mark != markOK {
		return nil, cmp.Or(err, errMalformed)
	}
	s := &Statement{id: uint32(id), order: order}
	for _, at := range order {
		s.Arity = max(s.Arity, at+1)
	}
	if _, err = r.columns(parameters, nil); err != nil {
		return nil, err
	}
	if s.Columns, err = r.columns(columns, nil); err == nil && int(parameters) != len(order) {
		err = &Error{State: "42000", Message: "write the parameters of a statement as $1, $2, ..., and not as ?"}
	}
	return s, err
}

// columns reads n column definitions. Every result repeats them, so if they match the expected ones, it returns that
// slice instead of decoding them again.
func (r *Reader) columns(n uint64, expected []Column) ([]Column, error) {
	if n == 0 {
		return nil, nil
	}
	all, shared := expected, uint64(len(expected)) == n
	if !shared {
		all = make([]Column, n)
	}
	for i := range all {
		f, err := r.next()
		if err != nil {
			return nil, err
		}
		if all[i].definition == string(f.Rest) {
			continue
		}
		if shared {
			all, shared = slices.Clone(all), false
		}
		all[i].definition = string(f.Rest)
		if all[i].read(&f, r.Greeting.extensions != 0); f.Bad {
			return nil, f.err()
		}
	}
	if f, err := r.next(); err != nil || !f.ends() {
		return nil, cmp.Or(err, errMalformed)
	}
	return all, nil
}

// ends reports whether the packet is an EOF packet.
func (f *fields) ends() bool { return f.Rest[0] == markEnd && len(f.Rest) < 9 }

// Result reads the reply to a prepared statement, or to a Query if s is nil. It keeps the first maxRows rows and skips
// the rest. If the kept rows exceed MaxPacketBytes, it returns an *Error.
func (r *Reader) Result(s *Statement, maxRows int) (result Result, err error) {
	f, err := r.next()
	if err != nil {
		return result, err
	}
	mark := f.Rest[0]
	n := f.Packed()
	switch {
	case mark == markOK:
		result.Affected = f.Packed()
		_, _, result.Warnings = f.Packed(), f.Little(2), f.Little(2) // skip the last insert ID and the status
		return result, f.err()
	case mark == markNull || n == 0 || n > maxColumns: // markNull here is a LOCAL INFILE request
		return result, errMalformed
	}
	read := (*fields).textRow
	if s != nil {
		read, result.Columns = (*fields).binaryRow, s.Columns
	}
	if result.Columns, err = r.columns(n, result.Columns); err != nil {
		return result, err
	}
	if s != nil {
		s.Columns = result.Columns
	}
	for size := int64(0); ; {
		switch f, err = r.next(); {
		case err != nil:
			return result, err
		case f.ends() && size > MaxPacketBytes:
			return Result{}, &Error{Message: "the rows of the query have more than 1 GB"}
		case f.ends():
			_, result.Warnings = f.Little(1), f.Little(2)
			return result, nil
		case len(result.Rows) < maxRows && size <= MaxPacketBytes:
			size += int64(len(f.Rest))
			f.Rest = slices.Clone(f.Rest)
			if result.Rows = append(result.Rows, read(&f, result.Columns)); f.Bad {
				return Result{}, f.err()
			}
		}
	}
}

func (f *fields) textRow(columns []Column) [][]byte {
	row := make([][]byte, len(columns))
	for i := range row {
		if bytes.HasPrefix(f.Rest, []byte{markNull}) {
			f.Take(1)
		} else {
			row[i] = f.text()
		}
	}
	return row
}

func (f *fields) binaryRow(columns []Column) [][]byte {
	const firstBit = 10 // the NULL bitmap starts after the header byte and two unused bits
	row := make([][]byte, len(columns))
	nulls := f.Take(uint64(firstBit+len(row)+7) / 8)
	for i := 0; i < len(row) && !f.Bad; i++ {
		if bit := firstBit + i; nulls[bit/8]>>(bit%8)&1 == 0 {
			row[i] = columns[i].value(f)
		}
	}
	return row
}
