package cache

import "duva/resp"

// The parts that are common to many replies.

// oneIf returns 1 for true and 0 for false.
func oneIf(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// countTrue returns the number of conditions that hold, such as those for the optional fields of a map.
func countTrue(conditions ...bool) (n int) {
	for _, holds := range conditions {
		n += int(oneIf(holds))
	}
	return n
}

// appendTextField appends a name and a text to a map.
func appendTextField(r *resp.Reply, name, text string) {
	r.BulkString(name)
	r.BulkString(text)
}
