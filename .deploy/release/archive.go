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
	path string // with slashes
	mode fs.FileMode
	data []byte
}

// tarballOf returns a .tar.gz of files that belong to root. Each directory comes before its first file, as dpkg requires.
func tarballOf(files []file, at time.Time) ([]byte, error) {
	var out bytes.Buffer
	compressed := gzip.NewWriter(&out)
	w := tar.NewWriter(compressed)
	add := func(kind byte, f file) error {
		h := tar.Header{Typeflag: kind, Name: f.path, Mode: int64(f.mode), Size: int64(len(f.data)), ModTime: at, Uname: "root", Gname: "root"}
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
	err = errors.Join(err, w.Close(), compressed.Close())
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
