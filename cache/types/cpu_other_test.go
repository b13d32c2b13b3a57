//go:build !unix

package types

import "time"

var started = time.Now()

// cpu returns the elapsed time, because this system has no getrusage.
func cpu() float64 { return float64(time.Since(started)) }
