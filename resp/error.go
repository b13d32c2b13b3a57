package resp

// ProtocolError reports input that is not a valid command. The parser cannot continue after it: the session replies
// with "-ERR " and the text of the error, and closes the connection.
//
// The texts are those of Redis 7.0 (src/networking.c, processInlineBuffer and processMultibulkBuffer).
type ProtocolError struct {
	Reason string // the text without "Protocol error: "
}

func (e *ProtocolError) Error() string { return "Protocol error: " + e.Reason }

// These are the errors of the parser. As in Redis, a faulty line causes its error only when it has arrived
// completely. So the error does not depend on how the input was divided into reads.
var (
	errMultibulkLength     = &ProtocolError{"invalid multibulk length"}
	errMultibulkUnauth     = &ProtocolError{"unauthenticated multibulk length"}
	errMultibulkLineTooBig = &ProtocolError{"too big mbulk count string"}
	errBulkLength          = &ProtocolError{"invalid bulk length"}
	errBulkUnauth          = &ProtocolError{"unauthenticated bulk length"}
	errBulkLineTooBig      = &ProtocolError{"too big bulk count string"}
	errInlineTooBig        = &ProtocolError{"too big inline request"}
	errUnbalancedQuotes    = &ProtocolError{"unbalanced quotes in request"}
)

// errExpectedBulk returns the error for an argument that does not begin with a dollar sign.
func errExpectedBulk(got byte) *ProtocolError {
	return &ProtocolError{"expected '$', got '" + string([]byte{got}) + "'"}
}

// ParseInt reads an integer like Redis's string2ll. It accepts exactly the text that the integer would be printed as: no '+', no leading
// zero, no "-0", no blank.
func ParseInt(arg []byte) (n int64, ok bool) {
	const longest = len("-9223372036854775808")
	if len(arg) == 1 && arg[0]-'0' <= 9 { // most numbers of keys, and many replies to scripts
		return int64(arg[0] - '0'), true
	}
	if len(arg) == 0 || len(arg) > longest {
		return 0, false
	}
	digits := arg
	if arg[0] == '-' {
		digits = arg[1:]
	}
	if len(digits) == 0 || len(digits) == longest || digits[0] == '0' && len(arg) > 1 {
		return 0, false
	}
	var size uint64 // 19 digits at most: no overflow
	for _, d := range digits {
		if d -= '0'; d > 9 {
			return 0, false
		}
		size = size*10 + uint64(d)
	}
	if arg[0] == '-' {
		return -int64(size), size <= 1<<63
	}
	return int64(size), size < 1<<63
}
