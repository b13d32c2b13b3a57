package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"io/fs"
	"time"
)

// file is a file in an archive.
type file struct {
	path string // slash-separated
	mode fs.FileMode
	data []byte
}

// nobody is the user and group ID that owns /data in the images. The plain image also runs the server as this user.
const nobody = 65534

// tarballOf returns a .tar.gz of files.
func tarballOf(files []file, at time.Time) ([]byte, error) {
	plain, err := tarOf(files, at)
	return compress(plain), err
}

func compress(data []byte) []byte {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = w.Write(data) // writes to a buffer cannot fail
	_ = w.Close()
	return out.Bytes()
}

// tarOf returns a .tar of files, owned by root. Each directory comes before its first file, as dpkg requires. An entry
// with fs.ModeDir is an empty directory for the server, and is owned by the user nobody. For an entry with
// fs.ModeSymlink, data is the link target.
func tarOf(files []file, at time.Time) ([]byte, error) {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	add := func(kind byte, f file) error {
		h := tar.Header{Typeflag: kind, Name: f.path, Mode: int64(f.mode.Perm()), Size: int64(len(f.data)),
			ModTime: at, Uname: "root", Gname: "root"}
		if f.mode.IsDir() {
			h.Typeflag, h.Name = tar.TypeDir, f.path+"/"
			h.Uid, h.Gid, h.Uname, h.Gname = nobody, nobody, "", ""
		}
		if f.mode.Type() == fs.ModeSymlink {
			h.Typeflag, h.Linkname, h.Size = tar.TypeSymlink, string(f.data), 0
			return w.WriteHeader(&h)
		}
		if err := w.WriteHeader(&h); err != nil {
			return err
		}
		_, err := w.Write(f.data)
		return err
	}
	var err error
	added := map[string]bool{}
	for _, f := range files {
		for i, c := range f.path {
			if dir := f.path[:i+1]; c == '/' && !added[dir] {
				added[dir] = true
				err = errors.Join(err, add(tar.TypeDir, file{path: dir, mode: 0o755}))
			}
		}
		err = errors.Join(err, add(tar.TypeReg, f))
	}
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}

// zipOf returns a .zip of files.
func zipOf(files []file, at time.Time) ([]byte, error) {
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, f := range files {
		h := zip.FileHeader{Name: f.path, Method: zip.Deflate, Modified: at}
		h.SetMode(f.mode)
		part, err := w.CreateHeader(&h)
		if err != nil {
			return nil, err
		}
		if _, err := part.Write(f.data); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return out.Bytes(), err
}
