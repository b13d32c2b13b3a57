package recovery

import (
	"io"

	"duva/config"
	"duva/persist/rdb"
)

// applyDumpFormat converts the output to the format of the dump-format setting. The formats differ only in how they
// store hash field TTLs, and it is known only at the end whether the file has any.
func (r *recovery) applyDumpFormat(out *output) error {
	valkey := r.Config.DumpFormat == config.FormatValkey
	switch {
	case out.version < rdb.VersionExpiring, valkey == (out.version == rdb.VersionValkey):
		return nil
	case valkey && out.version > rdb.VersionExpiring:
		r.note("The file has the Redis format despite dump-format valkey, because Valkey cannot load values of RDB "+
			"version %d, such as streams that use XNACK or XADD IDMP.", out.version)
		return nil
	}
	version := rdb.VersionExpiring
	if valkey {
		version = rdb.VersionValkey
	}
	r.progress.begin("converting the file to dump-format " + r.Config.DumpFormat)
	enc := rdb.Encoder{Compress: r.Config.RDBCompression, Valkey: valkey}
	return out.rewrite(version, &r.progress, func(w io.Writer, file io.Reader) error {
		return reencode(w, file, enc, func(e *rdb.Event) bool {
			return e.Kind == rdb.KindItem && e.Type == rdb.TypeExpiringHash
		})
	})
}
