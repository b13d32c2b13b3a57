package pgwire

import "duva/cluster/origin"

// Arg is a parameter of a statement. A nil Value is NULL.
type Arg struct {
	Value  []byte
	Binary bool // the server takes the bytes as they are, and does not parse them
}

// Answer is the result of a load.
type Answer struct {
	Found origin.Found
	Err   error
}

// Loads loads keys. All requests leave together.
//
// After an error the server skips the rest of a pipeline. Then the remaining keys are sent again, each as a pipeline of its
// own. That takes longer, but two round trips are enough however many keys fail.
type Loads struct {
	Statements *Statements
	Keys       []origin.Key
	Answers    []Answer // of the first keys; the others have not arrived yet

	found    origin.Found
	got      bool // the row of the next answer has arrived
	apart    bool // each key is a pipeline of its own
	awaiting int  // pipelines that the server has not finished
	row      [][]byte
}

// Begin implements Talk. It appends the requests for all keys without an answer.
func (l *Loads) Begin(out []byte) []byte {
	for _, key := range l.Keys[len(l.Answers):] {
		out = l.Statements.get.execute(out, 1, key.Stars...)
		if l.apart {
			out = appendSync(out)
			l.awaiting++
		}
	}
	if !l.apart {
		out = appendSync(out)
		l.awaiting++
	}
	return out
}

// Receive implements Talk.
func (l *Loads) Receive(kind byte, body, out []byte) (answer []byte, done bool, err error) {
	switch kind {
	case kindBindComplete:
	case kindDataRow:
		if l.got {
			return out, false, unexpected(kind) // one row was requested
		}
		if l.row, err = parseRow(l.row[:0], body); err != nil {
			return out, false, err
		}
		l.got = true
		l.found, err = l.Statements.get.found(l.row)
	case kindCommandComplete, kindSuspended, kindEmptyQuery:
		err = l.answer(Answer{Found: l.found})
	case kindError:
		problem := parseError(body)
		if outdated(problem) {
			return out, false, verdict(problem)
		}
		if unfit(problem) {
			problem = nil // no such key can exist
		}
		err = l.answer(Answer{Err: verdict(problem)})
	case kindReady:
		l.awaiting--
		switch {
		case l.awaiting > 0:
		case len(l.Answers) == len(l.Keys):
			return out, true, nil
		case l.apart:
			err = unexpected(kind)
		default:
			l.apart = true
			out = l.Begin(out)
		}
	default:
		err = unexpected(kind)
	}
	return out, false, err
}

func (l *Loads) answer(a Answer) error {
	if len(l.Answers) == len(l.Keys) {
		return unexpected(kindCommandComplete)
	}
	l.Answers = append(l.Answers, a)
	l.found, l.got = origin.Found{}, false
	return nil
}
