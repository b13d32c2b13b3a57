// Package store stores opaque files in a directory, or under a prefix in an S3 bucket.
//
// Files appear atomically. Names must not contain a slash.
package store

import (
	"context"
	"io"
	"time"

	"duva/config"
)

// Store is a flat collection of files. Its errors never contain secrets.
type Store interface {
	// Put creates a file with the bytes that the write callback produces. The argument about estimates the file's size.
	// For a file of more than minPart*maxParts bytes, it must be at least half of the real size. After an error, the
	// file is either complete or absent.
	Put(ctx context.Context, name string, about int64, write func(io.Writer) error) error
	// PutInParts creates a small file with the requests that Put needs only for a large one.
	PutInParts(ctx context.Context, name string, content []byte) error
	// Get opens a file.
	Get(ctx context.Context, name string) (content io.ReadCloser, size int64, err error)
	// List returns the names of all files.
	List(ctx context.Context) ([]string, error)
	// Search returns the relative path of a file with the given suffix, or "" if it finds none. Unlike List, it also
	// looks in subfolders.
	Search(ctx context.Context, suffix string) (path string)
	// Delete deletes a file, which need not exist.
	Delete(ctx context.Context, name string) error
	// Abort deletes the unfinished files whose names match. A Put that is still writing one of them fails.
	Abort(ctx context.Context, match func(name string) bool) error
}

// Timeouts holds the timeouts and retry policy for requests to a bucket.
type Timeouts struct {
	Stall   time.Duration // a request fails after this long without progress
	Retry   time.Duration // a request is retried for this long after its first temporary failure
	Backoff time.Duration // the delay before the first retry; it doubles up to maxBackoff
}

// Open returns the store at location, which has the syntax of the backup-to setting. It does not contact the store.
func Open(location string, s3 config.S3, timeouts Timeouts) (Store, error) {
	bucket, prefix, err := s3.Locate(location)
	switch {
	case err != nil:
		return nil, err
	case bucket == nil:
		return directory(location), nil
	}
	c, err := newClient(*bucket, s3, timeouts)
	if err != nil {
		return nil, err
	}
	return &s3Store{client: c, prefix: prefix, minPart: minPart}, nil
}
