package recovery

import (
	"bufio"
	"bytes"
	"io"

	"duva/cache"
	"duva/cache/module"
	"duva/cluster/node"
	"duva/persist/rdb"
)

// decompress copies an RDB file, converting any values that the save-compressed setting left compressed to the standard
// format. It drops the hints that only Duva uses, and copies everything else byte for byte. A checksum would become
// invalid, so the file must not have one.
func decompress(w io.Writer, file io.Reader, useLZF bool) error {
	return reencode(w, file, rdb.Encoder{Compress: useLZF}, func(*rdb.Event) bool { return false })
}

// reencode is like decompress, but also encodes the selected strings and hashes again.
func reencode(w io.Writer, file io.Reader, enc rdb.Encoder, selected func(*rdb.Event) bool) error {
	var (
		original bytes.Buffer // read from the file, but not yet copied or replaced
		consumed int64
		decoder  notingDecoder
		item     []byte
	)
	options := rdb.Options{Containers: true, Modules: cache.LoadsModule, Maps: cache.MapLoader, Decoder: &decoder}
	in := rdb.NewReader(io.TeeReader(file, &original), options)
	consume := func() []byte { // returns the bytes parsed since the last call
		length := in.Offset() - consumed
		consumed += length
		return original.Next(int(length))
	}
	out := bufio.NewWriter(w) // write errors are sticky, so only Flush is checked
	for {
		decoder.used = false
		e, err := in.Next()
		switch {
		case err == io.EOF:
			return out.Flush()
		case err != nil:
		case e.Kind == rdb.KindBlock: // its keys follow
			consume()
		case e.Kind == rdb.KindAux && string(e.Key) == node.AuxNoGraph: // the next item gets its graph
			consume()
		case decoder.used || isExact(&e) || selected(&e):
			item, err = appendItem(item[:0], &enc, in, &e)
			consume()
			_, _ = out.Write(item)
		default:
			if e.Use.HasTicks {
				original.Next(int(e.Offset - consumed))
				consumed = e.Offset
				_, _ = out.Write(rdb.AppendPreamble(item[:0], e.Deadline, e.Use.Portable()))
			}
			err = visitElements(in, func(rdb.Element) { _, _ = out.Write(consume()) })
			_, _ = out.Write(consume())
		}
		if err != nil {
			return err
		}
	}
}

// isExact reports whether an item has one of the exact encodings, which only Duva can read.
func isExact(e *rdb.Event) bool {
	return e.Type == rdb.TypeMap && !e.Converted || e.Module != nil && e.Module.Version == module.ExactVersion
}

// notingDecoder notes when it has produced an item.
type notingDecoder struct {
	cache.StoredDecoder
	used bool
}

// Decode implements rdb.Decoder.
func (d *notingDecoder) Decode(e *rdb.Event) ([]byte, error) {
	d.used = true
	return d.StoredDecoder.Decode(e)
}

// NextInBlock implements rdb.Decoder.
func (d *notingDecoder) NextInBlock(e *rdb.Event) ([]byte, error) {
	payload, err := d.StoredDecoder.NextInBlock(e)
	d.used = err == nil
	return payload, err
}

// appendItem encodes e, the item that the reader has just returned.
func appendItem(dst []byte, enc *rdb.Encoder, in *rdb.Reader, e *rdb.Event) ([]byte, error) {
	enc.Use = e.Use.Portable()
	switch {
	case e.Type == rdb.TypeMap:
		return cache.AppendRedisItem(dst, enc, in, e)
	case e.Module != nil:
		m, err := cache.RedisForm(e.Module)
		if err != nil {
			return nil, err
		}
		return enc.AppendModule(dst, e.Key, m, e.Deadline), nil
	case e.Type.Shape() == rdb.NoContainer:
		return enc.AppendString(dst, e.Key, e.Value, e.Deadline), nil
	}
	var elements []rdb.Element // the encoder needs their number first
	err := visitElements(in, func(element rdb.Element) {
		elements = append(elements, rdb.Element{Text: bytes.Clone(element.Text), Value: bytes.Clone(element.Value),
			Deadline: element.Deadline})
	})
	if err != nil {
		return nil, err
	}
	dst = enc.AppendContainer(dst, e.Key, e.Type.Writable(), len(elements), e.Deadline)
	for i := range elements {
		dst = enc.AppendElement(dst, &elements[i])
	}
	return dst, nil
}

// visitElements reads the elements, if any, of the item that the reader has just returned.
func visitElements(in *rdb.Reader, visit func(rdb.Element)) error {
	for {
		element, err := in.Element()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		visit(element)
	}
}
