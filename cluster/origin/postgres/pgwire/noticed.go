package pgwire

import "duva/persist/binreader"

// Noticed wraps a Talk (request-response exchange), and collects the DETAIL field of each notice from the server.
type Noticed struct {
	Talk
	Details []string
}

// maxNoticeBytes is the size above which a notice is ignored.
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
