//go:build !linux

package machine

import "duva/config"

// TakeVolume does nothing, because container images only exist for Linux.
func TakeVolume(*config.Config) error { return nil }
