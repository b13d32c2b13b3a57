package freshness

// IrregularKeys is a followed origin whose rows may have several keys, such as ann and Ann.
type IrregularKeys interface {
	// Irregular returns a test for the keys whose notices only the node receives that has loaded them, or nil if there
	// are none. A new leader must not keep these keys, even after a planned Handover.
	Irregular() func(key []byte) bool
}
