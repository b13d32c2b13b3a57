package backup

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
)

// MaxManifestBytes limits how much of a manifest is read. A larger manifest is treated as damaged.
const MaxManifestBytes = 64 << 20

// ErrDamaged is returned for a manifest that cannot be used.
var ErrDamaged = errors.New("the manifest is damaged")

// Manifest describes an RDB file written by a scheduled backup or by --recover. It is stored as JSON.
type Manifest struct {
	Content
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
	Millis int64  `json:"milliseconds"` // time taken to write the file and read it back

	// BeforeLoss is the last backup before the key count halved. Each manifest carries it forward to the next.
	BeforeLoss Content `json:"before_loss,omitzero"`

	Setup Setup `json:"setup,omitzero"`
}

// Content identifies an RDB file and records its number of keys.
type Content struct {
	File string `json:"file"`
	Keys int64  `json:"keys"`
}

// ParseManifest reads the manifest of a backup.
func ParseManifest(of Name, text []byte) (Manifest, error) { return ParseManifestOf(of.Data(), text) }

// ManifestOf returns the name of an RDB file's manifest.
func ManifestOf(file string) string { return strings.TrimSuffix(file, DataSuffix) + ManifestSuffix }

// Describes reports whether text starts like the manifest that --recover writes for an RDB file. The check is needed
// because another program may have put unrelated JSON next to a file that a user named.
func Describes(file string, text []byte) bool {
	name, _ := json.Marshal(file) // marshaling a string cannot fail
	return bytes.HasPrefix(text, fmt.Appendf(nil, `{"file":%s,"keys":`, name))
}

// ParseManifestOf reads the manifest of an RDB file with any name.
func ParseManifestOf(file string, text []byte) (m Manifest, err error) {
	err = json.Unmarshal(text, &m)
	if err != nil || m.File != file || m.Bytes <= 0 || m.Keys < 0 || len(m.SHA256) != 2*sha256.Size {
		return Manifest{}, fmt.Errorf("%s: %w", ManifestOf(file), ErrDamaged)
	}
	return m, nil
}

// Time returns when the backup began, or the zero time for the zero Content.
func (c Content) Time() time.Time {
	name, _ := ParseName(c.File)
	return name.Time
}

// lossTime is how long BeforeLoss is protected from being replaced by a backup with at most half as many keys. After a
// FLUSHALL, the few keys that clients write back can easily halve again, which must not hide the real loss.
const lossTime = 7 * day

// InheritLoss sets BeforeLoss from the previous backup's manifest, which is zero if there is none.
func (m *Manifest) InheritLoss(previous Manifest) {
	held := previous.BeforeLoss
	m.BeforeLoss = held
	fell := previous.Keys > 0 && m.Keys <= previous.Keys/2
	if fell && (previous.Keys > held.Keys/2 || m.Time().Sub(held.Time()) > lossTime) {
		m.BeforeLoss = previous.Content
	}
}
