// Package store keeps files in a directory, or below a prefix in an S3 bucket. It does not know their meaning.
//
// A file appears as a whole or not at all. Names have no slash.
package store

import (
	"context"
	"io"
	"time"

	"duva/config"
)

// Store is a place for files. Its errors name the file and never have a secret.
type Store interface {
	// Put creates a file with the bytes that write writes. about is their number, or at least half of it. After an
	// error the file is complete or absent.
	Put(ctx context.Context, name string, about int64, write func(io.Writer) error) error
	// Get opens a file.
	Get(ctx context.Context, name string) (content io.ReadCloser, size int64, err error)
	// List returns the names of all files.
	List(ctx context.Context) ([]string, error)
	// Search returns the path of a file with a suffix, here or in any subfolder that it can read, or "".
	Search(ctx context.Context, suffix string) (path string)
	// Delete deletes a file, which need not exist.
	Delete(ctx context.Context, name string) error
	// Abort deletes the unfinished files whose names match. A Put that still writes one of them fails.
	Abort(ctx context.Context, match func(name string) bool) error
}

// Patience limits the waits for a bucket.
type Patience struct {
	Stall   time.Duration // a request fails after so long without progress
	Retry   time.Duration // a request is repeated for so long after its first temporary failure
	Backoff time.Duration // the first pause before that; it doubles up to maxBackoff
}

// Open returns the store at a location as in the setting backup-to. It does not contact the store.
func Open(location string, s3 config.S3, patience Patience) (Store, error) {
	bucket, prefix, err := s3.Locate(location)
	switch {
	case err != nil:
		return nil, err
	case bucket == nil:
		return directory(location), nil
	}
	c, err := newClient(*bucket, s3, patience)
	if err != nil {
		return nil, err
	}
	return &s3Store{client: c, prefix: prefix, leastPart: leastPart}, nil
}
