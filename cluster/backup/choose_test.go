package backup

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAChoiceNamesANewerBackupThatHasLostItsKeys(t *testing.T) {
	older, whole, newer := Name{hour(1), ours, 1, 7}, Name{hour(2), ours, 2, 7}, Name{hour(3), ours, 3, 7}
	read := func(n Name) (Manifest, error) { return Manifest{Content: Content{n.Data(), 1}}, nil }
	for stray, want := range map[string]string{
		older.Manifest(): "",
		newer.Data():     "", // an interrupted backup
		newer.Manifest(): "the backup " + whole.Data() + " is not the newest, but " + newer.Data() + " is missing",
	} {
		choice, err := NewCatalog([]string{whole.Data(), whole.Manifest(), stray}).Choose(read)
		require.NoError(t, err)
		assert.Equal(t, whole.Data(), choice.File)
		assert.Equal(t, want, choice.Doubt, stray)
	}
}

func TestAnEmptiedServerPrefersItsOwnBackupToThatOfItsPredecessor(t *testing.T) {
	previous, own, empty := Name{hour(1), theirs, 1, 7}, Name{hour(2), ours, 1, 7}, Name{hour(3), ours, 2, 7}
	for name, test := range map[string]struct {
		own    Content
		listed []Name
		want   Name
	}{
		"as large":     {Content{own.Data(), 100}, []Name{previous, own, empty}, own},
		"much smaller": {Content{own.Data(), 50}, []Name{previous, own, empty}, previous},
		"deleted":      {Content{own.Data(), 100}, []Name{previous, empty}, previous},
	} {
		manifests := map[string]Manifest{
			previous.Data(): {Content: Content{previous.Data(), 100}},
			own.Data():      {Content: test.own},
			empty.Data():    {Content: Content{empty.Data(), 0}, BeforeLoss: test.own},
		}
		var files []string
		for _, n := range test.listed {
			files = append(files, n.Data(), n.Manifest())
		}
		choice, err := NewCatalog(files).Choose(func(n Name) (Manifest, error) { return manifests[n.Data()], nil })
		require.NoError(t, err, name)
		assert.Equal(t, test.want.Data(), choice.File, name)
	}
}
