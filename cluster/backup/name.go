package backup

import (
	"fmt"
	"regexp"
	"strconv"
	"time"
)

// The suffixes of a backup's two files.
const (
	DataSuffix     = ".rdb"
	ManifestSuffix = ".json"
)

// OwnerBytes is the length of an owner ID before hex encoding.
const OwnerBytes = 6

// Name identifies a backup. It is part of the stored format.
type Name struct {
	Time   time.Time // when the backup began, in UTC and whole milliseconds
	Owner  string
	Number int64 // 1 for the owner's first backup
	Random uint32
}

const timeLayout = "20060102-150405.000"

var filePattern = regexp.MustCompile(
	`^duva-(\d{8}-\d{6}\.\d{3})-([0-9a-f]{12})-([1-9]\d{0,14})-([0-9a-f]{8})\.(?:rdb|json)$`)

// ParseName returns the backup that a file belongs to, if any.
func ParseName(file string) (n Name, ok bool) {
	parts := filePattern.FindStringSubmatch(file)
	if parts == nil {
		return n, false
	}
	at, err := time.Parse(timeLayout, parts[1])
	number, _ := strconv.ParseInt(parts[3], 10, 64) // the pattern matches only valid numbers
	random, _ := strconv.ParseUint(parts[4], 16, 32)
	return Name{at, parts[2], number, uint32(random)}, err == nil
}

// Data returns the name of the RDB file.
func (n Name) Data() string { return n.stem() + DataSuffix }

// Manifest returns the name of the manifest.
func (n Name) Manifest() string { return n.stem() + ManifestSuffix }

func (n Name) stem() string {
	return fmt.Sprintf("duva-%s-%s-%d-%08x", n.Time.Format(timeLayout), n.Owner, n.Number, n.Random)
}
