package vector

import "duva/cache/internal/simdbytes"

func fastest() kernels {
	if !simdbytes.HasAVX2() {
		return portable
	}
	return kernels{
		productsAVX2, squaresAVX2, dotBytesAVX2, widenAVX2, narrowAVX2, blendAVX2, magnitudeAVX2, hadamardAVX2, mixAVX2,
		encodeAVX2, encodeDetailAVX2, dotCodesAVX2, tabulateAVX2, scanAVX2,
	}
}

func productsAVX2(a, b []float32) (ab, bb float64)
func squaresAVX2(a, b []float32) float64
func dotBytesAVX2(a []int16, b []int8, next *int8) int64
func widenAVX2(dst []float32, src []int8, scale float32)
func narrowAVX2(dst []int16, src []float32, scale float32)
func blendAVX2(dst, src []float32, keep, add float32)
func magnitudeAVX2(v []float32) float32
func hadamardAVX2(v []float32, flips []byte, scale float32)
func mixAVX2(a, b []float32)
func encodeAVX2(signs []byte, v []float32, center []int8, scale float32) (squared, absolute, along float32)
func encodeDetailAVX2(words []uint16, v []float32, center []int8, scale, gain float32) (ru, cu, uu float32)
func dotCodesAVX2(a []int16, codes, next *uint16) int32
func tabulateAVX2(table []byte, q []float32, scale, bias float32)
func scanAVX2(e *estimator, b, next *block) uint32
