package importer

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math"
)

// errForm is the error for bytes that Redis would never write to an append-only file.
var errForm = errors.New("no command in the form that Redis writes")

// errDamaged returns the error for an append-only file that is unreadable from offset on.
func errDamaged(offset int64, cause error) error {
	return fmt.Errorf("offset %d: the file is damaged (%w). If git or a transfer has changed its line ends, use the "+
		"original; otherwise redis-check-aof --fix cuts it there", offset, cause)
}

// checkEnd checks the bytes after a file's last complete command. A crash can only leave a truncated command or
// annotation there. Anything else is corruption, which may hide any number of writes.
func checkEnd(file io.ReaderAt, offset, size int64) error {
	switch err := skipCommand(bufio.NewReader(io.NewSectionReader(file, offset, size-offset))); err {
	case io.EOF:
		return nil
	case nil, errForm: // nil means an empty command, because the parser would have returned any other
		return errDamaged(offset, errForm)
	default:
		return err
	}
}

// skipCommand reads and discards a command. It returns io.EOF if the input is valid but truncated.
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

// readLength reads a line that consists of mark and a number.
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
