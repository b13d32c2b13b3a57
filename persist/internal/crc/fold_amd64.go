package crc

var canFold = hasPCLMULQDQ()

func hasPCLMULQDQ() bool

// fold replaces block with a block that has the same checksum as the original block followed by p. p must consist of
// one or more whole blocks.
//
//go:noescape
func fold(block *[blockBytes]byte, factors *[2]uint64, p []byte)
