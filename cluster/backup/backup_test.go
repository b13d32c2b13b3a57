package backup

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const ours, theirs = "aaaaaaaaaaaa", "bbbbbbbbbbbb"

func hour(n int) time.Time { return time.Date(2026, 1, 1, n, 0, 0, 0, time.UTC) }

// history is a store with the backups that retention leaves.
type history struct {
	files []string
	keep  Retention
	last  Manifest
}

func (h *history) take(owner string, at int, keys int64) Name {
	name := NewCatalog(h.files).Next(owner, hour(at), 7)
	m := Manifest{Content: Content{name.Data(), keys}}
	m.InheritLoss(h.last)
	h.files, h.last = append(h.files, name.Data(), name.Manifest()), m
	for _, n := range NewCatalog(h.files).Expired(m, h.keep) {
		h.files = slices.DeleteFunc(h.files, func(f string) bool { return f == n.Data() || f == n.Manifest() })
	}
	return name
}

func (h *history) hours(owner string) (all []int) {
	for _, n := range NewCatalog(h.files).Of(owner) {
		all = append(all, int(n.Time.Sub(hour(0)).Hours()))
	}
	return all
}

func TestRetentionKeepsTheNewestAndOneADay(t *testing.T) {
	h := history{keep: Retention{Newest: 3, Days: 2}}
	h.take(theirs, -1, 10)
	for at := range 101 {
		h.take(ours, at, 10)
	}
	assert.Equal(t, []int{100, 99, 98, 95, 71}, h.hours(ours))
	assert.Equal(t, []int{-1}, h.hours(theirs))
	h.take(ours, 9000, 10)
	assert.Equal(t, []int{9000, 100, 99, 95}, h.hours(ours), "after a long outage")
}

func TestTheBackupBeforeALossStays(t *testing.T) {
	h := history{keep: Retention{Newest: 1}}
	for at, keys := range []int64{900, 1000, 0, 10, 2, 700, 800} {
		h.take(ours, at, keys)
	}
	assert.Equal(t, []int{6, 1}, h.hours(ours), "a small loss does not replace a large one")
	h.take(ours, 7, 100)
	assert.Equal(t, []int{7, 6}, h.hours(ours))
	h.take(ours, 200, 50)
	assert.Equal(t, []int{200, 7}, h.hours(ours), "after a week it does")
}

func TestABackupFromTheFutureDoesNotStayTheNewest(t *testing.T) {
	h := history{keep: Retention{Newest: 2}}
	future := h.take(ours, 9000, 1)
	assert.True(t, Due(future.Time, hour(1), time.Hour))
	want := h.take(ours, 1, 1)
	assert.False(t, Due(want.Time, hour(2).Add(-1), time.Hour))
	got, err := NewCatalog(h.files).Newest()
	require.NoError(t, err)
	assert.Equal(t, want.Data(), got)
}

func TestNewestFollowsASuccessorAndRefusesRivals(t *testing.T) {
	h := history{keep: Retention{Newest: 9}}
	h.take(theirs, 1, 1)
	h.take(theirs, 2, 1)
	want := h.take(ours, 3, 1)
	got, err := NewCatalog(h.files).Newest()
	require.NoError(t, err)
	assert.Equal(t, want.Data(), got)
	h.take(theirs, 4, 1)
	_, err = NewCatalog(h.files).Newest()
	assert.ErrorContains(t, err, "ran at the same time")
}

func TestOnlyAStoreWithoutRDBFilesIsEmpty(t *testing.T) {
	got, err := NewCatalog([]string{"lost+found", "notes.json"}).Newest()
	assert.NoError(t, err)
	assert.Empty(t, got)
	_, err = NewCatalog([]string{"dump.rdb"}).Newest()
	assert.ErrorContains(t, err, "dump.rdb")
}

func TestLeftoversAreOwnAndOvertakenOrOld(t *testing.T) {
	last, overtaken, open := Name{hour(5), ours, 5, 1}, Name{hour(4), ours, 4, 1}, Name{hour(5), ours, 5, 2}
	c := NewCatalog([]string{last.Data(), last.Manifest(), overtaken.Data(), open.Data(), "dump.rdb",
		"copy-of-" + overtaken.Data(), Name{hour(1), theirs, 1, 1}.Data()})
	assert.Equal(t, []string{overtaken.Data()}, c.Leftovers(ours, hour(6)))
	assert.Equal(t, []string{overtaken.Data(), open.Data()}, c.Leftovers(ours, hour(30)))
}

func FuzzParse(f *testing.F) {
	f.Add(Name{hour(1), ours, 41, 9}.Manifest(), []byte(`{"file": "../other.rdb", "bytes": 1}`))
	f.Fuzz(func(t *testing.T, file string, text []byte) {
		n, ok := ParseName(file)
		assert.True(t, !ok || file == n.Data() || file == n.Manifest())
		m, err := ParseManifest(n, text)
		assert.True(t, err != nil || m.File == n.Data())
	})
}

func TestNothingExpiresUnlessTheNewBackupIsTheNewestInTheListing(t *testing.T) {
	h := history{keep: Retention{Newest: 9}}
	first, _ := h.take(ours, 1, 1), h.take(ours, 2, 1)
	c, keep := NewCatalog(h.files), Retention{Newest: 1}
	require.Equal(t, []Name{first}, c.Expired(h.last, keep))
	for _, name := range []Name{first, c.Next(ours, hour(3), 7)} {
		assert.Empty(t, c.Expired(Manifest{File: name.Data()}, keep), name)
	}
}

func TestAManifestNeedsItsFileLengthAndDigest(t *testing.T) {
	name := Name{hour(1), ours, 1, 1}
	whole := fmt.Sprintf(`{"file": %q, "bytes": 9, "sha256": "%064d"}`, name.Data(), 0)
	_, err := ParseManifest(name, []byte(whole))
	require.NoError(t, err)
	for _, member := range []string{"file", "bytes", "sha256"} {
		_, err := ParseManifest(name, []byte(strings.Replace(whole, member, "other", 1)))
		assert.ErrorIs(t, err, ErrDamaged, member)
	}
}

func TestThePauseDoublesUpToItsLimits(t *testing.T) {
	for misses, want := range map[int]time.Duration{0: time.Second, 3: 8 * time.Second, 34: maxPause, 999: maxPause} {
		assert.Equal(t, want, Pause(misses, time.Hour), misses)
	}
	assert.Equal(t, 15*time.Second, Pause(9, time.Minute))
}
