package spreadkeys

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
)

// MaxRecordBytes exceeds the length of each encoded Record.
const MaxRecordBytes = 8 << 10

// ErrDamaged is the error for bytes that Record.Encode has not returned.
var ErrDamaged = errors.New("it is damaged or was edited")

// Record is the list in the directory of a node, or in its answer to another node.
type Record struct {
	Cluster string `json:",omitempty"` // the id; a record has no effect in another cluster
	Choice
}

// Encode returns one line of text. It has a checksum, because an edited list would hide keys.
func (r Record) Encode() []byte {
	text := fmt.Appendf(nil, "%q %q %t", r.Cluster, r.List, r.Fixed)
	return fmt.Appendf(text, " %08x\n", crc32.ChecksumIEEE(text))
}

// ParseRecord decodes the output of Encode.
func ParseRecord(text []byte) (r Record, err error) {
	_, err = fmt.Sscanf(string(text), "%q %q %t", &r.Cluster, &r.List, &r.Fixed)
	if err != nil || !bytes.Equal(r.Encode(), text) {
		return Record{}, ErrDamaged
	}
	return r, nil
}
