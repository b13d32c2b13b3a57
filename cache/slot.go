package cache

import "bytes"

const (
	slotBits = 14
	slots    = 1 << slotBits // of Redis Cluster: cluster-spec.md, "Key distribution model"
)

// Slot returns the cluster slot of a key, 0 to 16383. It is the CRC-16/XMODEM of the key modulo 16384. If the key
// contains a non-empty {tag}, only the bytes between the first { and the next } count.
func Slot(key []byte) int {
	if open := bytes.IndexByte(key, '{'); open >= 0 {
		if length := bytes.IndexByte(key[open+1:], '}'); length > 0 {
			key = key[open+1 : open+1+length]
		}
	}
	return int(crc16(key)) & (slots - 1)
}

// crcTables[0][b] is the CRC of byte b, and crcTables[k][b] is the CRC of b followed by k zero bytes. With them
// eight bytes take eight independent table lookups instead of a chain.
var crcTables = makeCRCTables()

const crcPolynomial = 0x1021 // x^16+x^12+x^5+1, most significant bit first, initially 0

func makeCRCTables() (t [8][256]uint16) {
	for b := range 256 {
		crc := uint16(b) << 8
		for range 8 {
			if crc&0x8000 != 0 {
				crc = crc<<1 ^ crcPolynomial
			} else {
				crc <<= 1
			}
		}
		t[0][b] = crc
	}
	for k := 1; k < 8; k++ {
		for b := range 256 {
			crc := t[k-1][b]
			t[k][b] = crc<<8 ^ t[0][crc>>8]
		}
	}
	return t
}

func crc16(b []byte) (crc uint16) {
	t := &crcTables
	for len(b) >= 8 {
		crc = t[7][b[0]^byte(crc>>8)] ^ t[6][b[1]^byte(crc)] ^
			t[5][b[2]] ^ t[4][b[3]] ^ t[3][b[4]] ^ t[2][b[5]] ^ t[1][b[6]] ^ t[0][b[7]]
		b = b[8:]
	}
	if len(b) >= 4 {
		crc = t[3][b[0]^byte(crc>>8)] ^ t[2][b[1]^byte(crc)] ^ t[1][b[2]] ^ t[0][b[3]]
		b = b[4:]
	}
	if len(b) >= 2 {
		crc = t[1][b[0]^byte(crc>>8)] ^ t[0][b[1]^byte(crc)]
		b = b[2:]
	}
	for _, c := range b {
		crc = crc<<8 ^ t[0][byte(crc>>8)^c]
	}
	return crc
}
