//go:build !linux

package machine

import "duva/config"

// TakeVolume does nothing, because there are images only for Linux.
func TakeVolume(*config.Config) error { return nil }
