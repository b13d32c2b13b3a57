package crc

var canFold = hasPCLMULQDQ()

func hasPCLMULQDQ() bool

// fold replaces a block by one that has the checksum of that block followed by p, which is one or more blocks.
//
//go:noescape
func fold(block *[blockBytes]byte, factors *[2]uint64, p []byte)
