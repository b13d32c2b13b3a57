package vector

import "duva/cache/internal/simdbytes"

func fastest() kernels {
	if !simdbytes.HasAVX2() {
		return portable
	}
	return kernels{productsAVX2, squaresAVX2, signsAVX2, countDifferentAVX2, boundAVX2, leastAVX2, firstWithinAVX2}
}

func productsAVX2(a, b []float32, next *float32) (s0, s1, s2, s3 float32)
func squaresAVX2(a, b []float32, next *float32) (s0, s1, s2, s3 float32)
func signsAVX2(words []uint64, a, b []float32)
func countDifferentAVX2(counts *[pageDocs]uint32, signs [][pageDocs]uint64, query []uint64, next *[pageDocs]uint64)
func boundAVX2(distances *[pageDocs]float32, e *estimator, p *page)
func leastAVX2(distances *[groupDocs]float32) float32
func firstWithinAVX2(distances []float32, limit float32) int
