package persist

import "duva/persist/vfs"

// Level returns the highest result of Options.Level that the log on disk has stored. It returns 0 if there is none,
// or no intact superblock. It changes and locks no file.
func Level(disk vfs.Disk) (int, error) {
	s, _, err := readSuper(disk)
	return s.level, err
}

// level returns the level that the superblock should state. It never falls.
func (l *Log) level() int {
	if l.opt.Level == nil {
		return l.super.level
	}
	return max(l.super.level, l.opt.Level())
}

// storeLevel writes a level that has risen to both slots of the superblock, because a start may read either.
func (l *Log) storeLevel() error {
	if level := l.level(); l.err == nil && level != l.super.level {
		l.super.level = level
		for slot := 0; slot < 2 && l.err == nil; slot++ {
			l.err = l.writeSuper()
		}
	}
	return l.err
}
