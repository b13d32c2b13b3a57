//go:build !amd64

package crc

const canFold = false

func fold(*[blockBytes]byte, *[2]uint64, []byte) { panic("crc: this processor cannot fold") }
