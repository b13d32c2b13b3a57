package persist

import "duva/persist/vfs"

// Level returns the highest value of Options.Level that the log on disk has stored, or 0 if it has stored none or has
// no intact superblock. It does not modify or lock any file.
func Level(disk vfs.Disk) (int, error) {
	s, _, err := readSuper(disk)
	return s.level, err
}

// level returns the level that the superblock should record. It never decreases.
func (l *Log) level() int {
	if l.opt.Level == nil {
		return l.super.level
	}
	return max(l.super.level, l.opt.Level())
}

// storeLevel persists the level if it has increased. It writes both superblock slots, because either one may be read at
// startup.
func (l *Log) storeLevel() error {
	if level := l.level(); l.err == nil && level != l.super.level {
		l.super.level = level
		for slot := 0; slot < 2 && l.err == nil; slot++ {
			l.err = l.writeSuper()
		}
	}
	return l.err
}
