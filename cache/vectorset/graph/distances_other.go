//go:build !amd64

package graph

func fastDistances([]int32, []int8, int32, []int8, []int32) int { return 0 }
