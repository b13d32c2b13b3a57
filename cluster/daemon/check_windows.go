package daemon

import "os"

// access returns an error unless this user may read a file or directory. It does not check write permission, which
// Windows reveals only to a program that tries to use it.
func access(name string, _ bool) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	return f.Close()
}
