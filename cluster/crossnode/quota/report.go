package quota

import (
	"encoding/binary"
	"errors"

	"duva/cache"
	"duva/config"
)

// Report is the memory status that a node sends to all other nodes. It is immutable.
//
//	+-----------+----------+-----------+-----------+======+
//	| limit (8) | free (8) | floor (8) | flags (1) | rows |
//	+-----------+----------+-----------+-----------+======+
//	row: shard (2), leads (1), index (8), quota (8), cold (8), wants (8)
//
// Numbers are little-endian. Bit 0 of flags is Evicts, and bit 1 is Urgent. Bit 2 stands for config.ProtectsAll, and
// bit 3, which older releases ignore, for config.ProtectsPersistent.
type Report struct {
	Limit      int64             // maxmemory; 0 if the node has none or is stalled, and so sets no quotas
	Free       int64             // negative if the node is over its limit
	Floor      cache.Coldness    // see Divide
	Evicts     bool              // one of the node's shards has keys that can be evicted
	Urgent     bool              // asks the peers to report now, for example because writes are waiting for room
	Protection config.Protection // of the node's own policy
	Rows       []Row             // one per shard that the node holds or leads, in slot order
}

// Row is the part of a report about one shard.
type Row struct {
	Shard int
	Index uint64 // the node's applied index, or 0 after a snapshot; Quota and Wants are relative to it
	Quota int64
	Leads bool
	Need  // other nodes use it only if Leads is true
}

const (
	headBytes = 8 + 8 + 8 + 1
	rowBytes  = 2 + 1 + 8 + 8 + 8 + 8
)

// Row returns the row for a shard, or nil if the node does not hold it.
func (r *Report) Row(shard int) *Row {
	for i := range r.Rows {
		if r.Rows[i].Shard == shard {
			return &r.Rows[i]
		}
	}
	return nil
}

// Encode returns the report in its wire format.
func (r *Report) Encode() []byte {
	le := binary.LittleEndian
	b := make([]byte, 0, headBytes+len(r.Rows)*rowBytes)
	b = le.AppendUint64(le.AppendUint64(le.AppendUint64(b, uint64(r.Limit)), uint64(r.Free)), uint64(r.Floor))
	protection := bit(r.Protection == config.ProtectsAll)<<2 | bit(r.Protection == config.ProtectsPersistent)<<3
	b = append(b, bit(r.Evicts)|bit(r.Urgent)<<1|protection)
	for _, row := range r.Rows {
		b = append(le.AppendUint16(b, uint16(row.Shard)), bit(row.Leads))
		b = le.AppendUint64(le.AppendUint64(b, row.Index), uint64(row.Quota))
		b = le.AppendUint64(le.AppendUint64(b, uint64(row.Cold)), uint64(row.Wants))
	}
	return b
}

func bit(set bool) byte {
	if set {
		return 1
	}
	return 0
}

// ErrLength is returned by Parse if the input's length is not valid for a report.
var ErrLength = errors.New("a report about memory has a wrong length")

// Parse is the inverse of Encode. The report does not alias b.
func Parse(b []byte) (*Report, error) {
	if len(b) < headBytes || (len(b)-headBytes)%rowBytes != 0 {
		return nil, ErrLength
	}
	le := binary.LittleEndian
	r := &Report{
		Limit: int64(le.Uint64(b)), Free: int64(le.Uint64(b[8:])), Floor: cache.Coldness(le.Uint64(b[16:])),
		Evicts: b[24]&1 != 0, Urgent: b[24]&2 != 0,
	}
	if b[24]&4 != 0 {
		r.Protection = config.ProtectsAll
	} else if b[24]&8 != 0 {
		r.Protection = config.ProtectsPersistent
	}
	r.Rows = make([]Row, 0, len(b)/rowBytes)
	for b = b[headBytes:]; len(b) > 0; b = b[rowBytes:] {
		r.Rows = append(r.Rows, Row{
			Shard: int(le.Uint16(b)), Leads: b[2] != 0, Index: le.Uint64(b[3:]), Quota: int64(le.Uint64(b[11:])),
			Cold: cache.Coldness(le.Uint64(b[19:])), Wants: int64(le.Uint64(b[27:])),
		})
	}
	return r, nil
}
