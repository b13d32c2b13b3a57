package pgwire

import (
	"fmt"

	"duva/cluster/origin"
	"duva/cluster/origin/driver/sqlrows"
)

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
	Failed     bool     // the server has sent an error for some key, though its answer may have none

	found    origin.Found
	value    sqlrows.Value // takes the place of found if the line has the option rows
	bound    bool          // the server has accepted the key of the next answer
	got      int           // rows of the next answer that have arrived
	apart    bool          // each key is a pipeline of its own
	awaiting int           // pipelines that the server has not finished
	row      [][]byte
}

// Begin implements Talk. It appends the requests for all keys without an answer.
func (l *Loads) Begin(out []byte) []byte {
	l.value.Form = l.Statements.get.form
	var p pipeline
	var room [8]Arg
	get := &l.Statements.get.statement
	for _, key := range l.Keys[len(l.Answers):] {
		out = p.execute(out, get, 1+l.Statements.get.further, l.Statements.appendKey(room[:0], get, key.Stars))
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
		err = l.addRow(body)
	case kindCommandComplete, kindSuspended, kindEmptyQuery:
		a := Answer{Found: l.found}
		if l.value.Form.Most > 0 {
			a.Found, a.Err = l.value.Found()
		}
		err = l.answer(a)
	case kindError:
		problem := parseError(body)
		l.Failed = true
		if outdated(problem) {
			return out, false, verdict(problem)
		}
		if l.got > 0 && l.Statements.own && l.value.Form.Most == 0 { // only the search for a second row has failed
			return out, false, l.answer(Answer{Found: l.found})
		}
		if !l.bound && unfit(problem) || misspelled(problem) {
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

// addRow reads a row of the next answer.
func (l *Loads) addRow(body []byte) (err error) {
	q := &l.Statements.get
	if l.row, err = parseRow(l.row[:0], body); err != nil {
		return err
	}
	switch {
	case l.got > q.further || len(q.columns) == 0:
		return unexpected(kindDataRow)
	case len(l.row) != len(q.columns):
		return fmt.Errorf("the server sent a row of %d columns; want %d", len(l.row), len(q.columns))
	case q.form.Most > 0:
		l.value.Add(l.row)
	case l.got == 0:
		l.found = q.found(l.row)
	case q.warning == "":
		l.found.Warning = sqlrows.SecondRow
	default:
		l.found.Warning += "; " + sqlrows.SecondRow
	}
	l.got++
	return nil
}

func (l *Loads) answer(a Answer) error {
	if len(l.Answers) == len(l.Keys) {
		return unexpected(kindCommandComplete)
	}
	l.Answers = append(l.Answers, a)
	l.found, l.value, l.bound, l.got = origin.Found{}, sqlrows.Value{Form: l.value.Form}, false, 0
	return nil
}
