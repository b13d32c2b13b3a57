package postgres

import (
	"duva/cluster/netio/internal/driver"
	"duva/config"
)

// Lookup implements driver.Source. It outdates all keys of the line.
func (m *monitor) Lookup(*driver.Line, *config.Dependency, [][][]byte) (stars [][][]byte, all bool, err error) {
	return nil, true, nil
}
