package machine

import "syscall"

func bootUUID() string {
	text, _ := syscall.Sysctl("kern.bootsessionuuid")
	return text
}
