//go:build !amd64

package dense

func copyShort(d *Dictionary, buffer, src []byte, at, bit uint) (newAt, newBit uint) {
	return copyShortPortable(d, buffer, src, at, bit)
}
