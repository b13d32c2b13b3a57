package importer

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math"
)

// errForm describes bytes that Redis never writes to an append-only file.
var errForm = errors.New("no command in the form that Redis writes")

// errDamaged is the error for an append-only file that cannot be read from an offset on.
func errDamaged(offset int64, cause error) error {
	return fmt.Errorf("offset %d: the file is damaged (%w). If git or a transfer has changed its line ends, use the "+
		"original; otherwise redis-check-aof --fix cuts it there", offset, cause)
}

// checkEnd checks the bytes after the last complete command of a file. A crash leaves only the beginning of a command
// or of a note there. Anything else is damage, which may hide any number of writes.
func checkEnd(file io.ReaderAt, offset, size int64) error {
	switch err := skipCommand(bufio.NewReader(io.NewSectionReader(file, offset, size-offset))); err {
	case io.EOF:
		return nil
	case nil, errForm: // the parser would have returned a complete command, unless it is empty
		return errDamaged(offset, errForm)
	default:
		return err
	}
}

// skipCommand reads a command. It returns io.EOF if the input ends before anything is wrong.
func skipCommand(in *bufio.Reader) error {
	if first, _ := in.Peek(1); string(first) == "#" {
		_, err := in.ReadBytes('\n')
		return err
	}
	args, err := readLength(in, "*")
	for ; err == nil && args > 0; args-- {
		err = skipArgument(in)
	}
	return err
}

func skipArgument(in *bufio.Reader) error {
	length, err := readLength(in, "$")
	if err != nil {
		return err
	}
	if _, err := io.CopyN(io.Discard, in, length); err != nil {
		return err
	}
	return skipText(in, "\r\n")
}

// readLength reads a line with a mark and a number.
func readLength(in *bufio.Reader, mark string) (n int64, err error) {
	if err := skipText(in, mark); err != nil {
		return 0, err
	}
	for {
		switch c, err := in.ReadByte(); {
		case err != nil:
			return 0, err
		case c == '\r':
			return n, skipText(in, "\n")
		case c < '0', c > '9', n >= math.MaxInt64/10:
			return 0, errForm
		default:
			n = 10*n + int64(c-'0')
		}
	}
}

func skipText(in *bufio.Reader, text string) error {
	for _, want := range []byte(text) {
		switch c, err := in.ReadByte(); {
		case err != nil:
			return err
		case c != want:
			return errForm
		}
	}
	return nil
}
