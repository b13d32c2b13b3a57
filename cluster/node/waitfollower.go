package node

import (
	"strconv"
	"time"

	"duva/resp"
)

// askLeaderForCopies is countCopies on a follower of a replicated server. Only the leader knows how far the others are, so it runs the WAIT,
// for copiesPeriod at most. Its count includes this node and not itself, which gives the same number.
func (n *Node) askLeaderForCopies(w *copiesWait) {
	limit := max(time.Millisecond, min(w.until-n.sys.Elapsed(), copiesPeriod))
	wait := resp.AppendCommandString(nil, "WAIT", strconv.FormatInt(w.wanted, 10), strconv.FormatInt(limit.Milliseconds(), 10))
	n.ports.Cluster.Forward(0, 2, wait, true, func(answer []byte, _ bool, err error) {
		if err == nil && len(answer) > len(":\r\n") && answer[0] == ':' {
			w.acknowledged, _ = strconv.ParseInt(string(answer[1:len(answer)-2]), 10, 64)
		}
		n.certainly(w)
	})
}
