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
	bound    bool // the server has accepted the key of the next answer
	got      bool // the row of the next answer has arrived
	apart    bool // each key is a pipeline of its own
	awaiting int  // pipelines that the server has not finished
	row      [][]byte
}

// Begin implements Talk. It appends the requests for all keys without an answer.
func (l *Loads) Begin(out []byte) []byte {
	var p pipeline
	var room [8]Arg
	get := &l.Statements.get.statement
	for _, key := range l.Keys[len(l.Answers):] {
		out = p.execute(out, get, 1, l.Statements.appendKey(room[:0], get, key.Stars))
		if l.apart {
			out, p = appendSync(out), pipeline{}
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
	case kindParseComplete:
	case kindParameters, kindRowDescription:
		err = l.Statements.get.verify(kind, body)
	case kindBindComplete:
		l.bound = true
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
		if !l.bound && unfit(problem) {
			problem = nil // no such key can exist
		}
		if e, ok := problem.(*Error); ok && e.Code == "42501" && !e.within { // a right is missing
			problem = origin.Unreadable{Reason: e.Message}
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
	l.found, l.bound, l.got = origin.Found{}, false, false
	return nil
}
