package binlog

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"duva/persist/binreader"
)

// Position encodes a binlog position as one number: the file's sequence number in the upper 32 bits, and the offset in
// the lower.
func Position(file, offset string) (uint64, error) {
	number, badFile := strconv.ParseUint(file[strings.LastIndexByte(file, '.')+1:], 10, 32)
	at, badOffset := strconv.ParseUint(offset, 10, 64)
	if badFile != nil || badOffset != nil {
		return 0, fmt.Errorf("%.80q at %.20q is no position in a binlog", file, offset)
	}
	return number<<32 | min(at, math.MaxUint32), nil
}

// Dump returns the command that requests the binlog, starting at position.
func Dump(file string, position uint64, serverID uint32) []byte {
	const comBinlogDump = 0x12
	b := binary.LittleEndian.AppendUint32([]byte{comBinlogDump}, uint32(position))
	b = binary.LittleEndian.AppendUint32(append(b, 0, 0), serverID) // no flags
	return append(b, file...)
}

// gtidBase returns the base for the commit IDs of one server and tag. A commit's ID is this base plus its GTID's
// sequence number. The bases are hashes, so they lie far apart.
func gtidBase(hexUUID, tag string) uint64 {
	sum := sha256.Sum256([]byte(strings.ToLower(hexUUID + tag)))
	return binreader.LittleEndian(sum[:8])
}

// Executed is a MySQL GTID set.
type Executed []interval

type interval struct{ first, span uint64 }

// ParseExecuted parses a GTID set, such as "uuid:1-5:7:tag:1,uuid:3".
func ParseExecuted(text string) (set Executed, err error) {
	for source := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
		uuid, parts, _ := strings.Cut(source, ":")
		tag := ""
		for part := range strings.SplitSeq(parts, ":") {
			if part != "" && part[0] > '9' {
				tag = part
				continue
			}
			from, to, _ := strings.Cut(part, "-")
			first, badFirst := strconv.ParseUint(from, 10, 63)
			last, badLast := strconv.ParseUint(cmp.Or(to, from), 10, 63)
			if badFirst != nil || badLast != nil || last < first {
				return nil, fmt.Errorf("%.80q is no set of GTIDs", source)
			}
			set = append(set, interval{gtidBase(strings.ReplaceAll(uuid, "-", ""), tag) + first, last - first})
		}
	}
	return set, nil
}

// Has reports whether the set contains the commit with the given ID.
func (e Executed) Has(id uint64) bool {
	return slices.ContainsFunc(e, func(i interval) bool { return id-i.first <= i.span })
}
