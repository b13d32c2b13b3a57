//go:build !amd64

package vector

func fastest() kernels { return portable }
