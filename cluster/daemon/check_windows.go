package daemon

import "os"

// access returns an error unless this user may read a file or directory. Windows tells the right to write only to a
// program that uses it.
func access(name string, _ bool) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	return f.Close()
}
