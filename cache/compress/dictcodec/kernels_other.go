//go:build !amd64

package dictcodec

func copyShort(d *Dictionary, buffer, src []byte, at, bit uint) (newAt, newBit uint) {
	return copyShortPortable(d, buffer, src, at, bit)
}

func (e *Encoder) writeSlice(d *Dictionary, value []byte, at int, out []byte, w bitWriter) bitWriter {
	return e.writePortable(d, value, at, out, w)
}
