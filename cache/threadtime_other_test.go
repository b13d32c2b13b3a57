//go:build !linux

package cache

import "time"

// threadTime returns 0, because only Linux tells the processor time of a thread.
func threadTime() time.Duration { return 0 }
