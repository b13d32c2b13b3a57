package pgwire

import "duva/cluster/internal/binreader"

// Noticed is a Talk that also keeps the details of the server's notices.
type Noticed struct {
	Talk
	Details []string
}

// mostDetailBytes is the size above which a detail is dropped.
const maxNoticeBytes = 4 << 20

func (n *Noticed) notice(body []byte) {
	for f := (fields{binreader.At(body)}); len(body) <= maxNoticeBytes; {
		kind, text := f.Take(1), f.text()
		if f.Bad {
			return
		}
		if kind[0] == 'D' {
			n.Details = append(n.Details, text)
		}
	}
}
