package spreadkeys

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
)

// MaxRecordBytes is larger than any encoded Record.
const MaxRecordBytes = 8 << 10

// ErrDamaged is returned for input that Record.Encode did not produce.
var ErrDamaged = errors.New("it is damaged or was edited")

// Record is the spread-keys list as stored in a node's data directory, or as sent to another node.
type Record struct {
	Cluster string `json:",omitempty"` // the cluster ID; a record has no effect in any other cluster
	Choice
}

// Encode returns the record as one line of text. It includes a checksum, because with an edited list, the node would
// look for keys in the wrong shards.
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
