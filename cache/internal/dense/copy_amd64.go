package dense

// copyShort is copyShortPortable with half of its instructions, and without a branch on the kind of a symbol.
//
//go:noescape
func copyShort(d *Dictionary, buffer, src []byte, at, bit uint) (newAt, newBit uint)
