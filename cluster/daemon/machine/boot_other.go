//go:build !darwin && !windows

package machine

import "os"

func bootUUID() string {
	text, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return string(text)
}
