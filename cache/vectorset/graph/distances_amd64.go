package graph

import "duva/cache/internal/simdbytes"

var hasAVX2 = simdbytes.HasAVX2()

// fastDistances is like portableDistances, and returns how many of the distances it has computed.
func fastDistances(dst []int32, row []int8, norm int32, rows []int8, norms []int32) int {
	if len(dst) == 0 || !hasAVX2 {
		return 0
	}
	_, _ = rows[len(dst)*len(row)-1], norms[len(dst)-1]
	distancesAVX2(dst, row, norm, &rows[0], &norms[0])
	return len(dst)
}

//go:noescape
func distancesAVX2(dst []int32, row []int8, norm int32, rows *int8, norms *int32)
