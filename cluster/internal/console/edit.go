package console

import (
	"context"
	"encoding/json"
	"net/http"
	"reflect"
	"strings"
)

// editAttempts is the number of times that an edit begins if other clients change its key meanwhile. After that it fails.
const editAttempts = 5

const errKeyIsBusy = "ERR other clients change this key all the time, so the edit was not made: try again, or send the command in the shell"

// edit is a change of a key that takes effect only if the key still is as the user has seen it. So it neither overwrites a newer value
// nor creates a key again, without its time to live, that has expired meanwhile.
type edit struct {
	DB       int
	Key      argument
	Expect   []expectation
	Commands [][]argument
}

// expectation is a command that reads the key, and the reply that it must have, in the form of shown.
type expectation struct {
	Command []argument
	Reply   json.RawMessage
}

// editOutcome is the answer to an edit. It is empty if the edit has taken effect.
type editOutcome struct {
	Unmet *int   `json:"unmet,omitempty"` // index of the first expectation that does not hold; nothing has changed
	Error string `json:"error,omitempty"`
}

// edit runs an edit with the rights of the user, under the same lock as run.
func (h *Handler) edit(w http.ResponseWriter, r *http.Request, v *localClient) {
	var in edit
	if !readJSON(w, r, &in) {
		return
	}
	if len(in.Commands) == 0 || len(in.Expect)+len(in.Commands) > runCommands {
		http.Error(w, "an edit needs 1 to 128 commands, with those that it expects", http.StatusBadRequest)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), runTime)
	defer cancel()
	if !selectDB(ctx, w, v, in.DB) {
		return
	}
	outcome := in.apply(func(command ...argument) any {
		left := answerBytes
		return h.runOne(ctx, v, v, command, &left)
	})
	h.describe(w.Header(), v)
	_ = json.NewEncoder(w).Encode(outcome)
}

// runner runs a command and returns the reply in the form of shown. All calls use one client. After an error the caller closes it,
// which also discards an open transaction.
type runner func(command ...argument) any

// apply checks the expectations under WATCH, and runs the commands in a transaction. A user without the right to transactions may still
// make an edit of one command, which then follows the checks directly.
func (e *edit) apply(run runner) editOutcome {
	for range editAttempts {
		fault := faultIn(run(argument("WATCH"), e.Key))
		if !e.canRunAfter(fault) {
			return editOutcome{Error: fault}
		}
		if outcome := e.check(run); outcome != (editOutcome{}) {
			return outcome
		}
		if fault = faultIn(run(argument("MULTI"))); !e.canRunAfter(fault) {
			return editOutcome{Error: fault}
		}
		if fault != "" {
			return editOutcome{Error: faultIn(run(e.Commands[0]...))}
		}
		for _, command := range e.Commands {
			if fault := faultIn(run(command...)); fault != "" {
				return editOutcome{Error: fault}
			}
		}
		if replies := run(argument("EXEC")); replies != nil {
			return editOutcome{Error: faultIn(replies)}
		}
	}
	return editOutcome{Error: errKeyIsBusy}
}

// canRunAfter reports whether the edit continues after WATCH or MULTI has returned an error, which may be "".
func (e *edit) canRunAfter(fault string) bool {
	return fault == "" || len(e.Commands) == 1 && strings.HasPrefix(fault, "NOPERM")
}

// check returns an empty outcome if all expectations hold.
func (e *edit) check(run runner) editOutcome {
	for i, expected := range e.Expect {
		reply := run(expected.Command...)
		if fault := faultIn(reply); fault != "" {
			return editOutcome{Error: fault}
		}
		if text, _ := json.Marshal(reply); !sameJSON(text, expected.Reply) { // it cannot fail: a reply has only texts, numbers and lists
			return editOutcome{Unmet: &i}
		}
	}
	return editOutcome{}
}

// faultIn returns the first error in a reply in the form of shown, or "".
func faultIn(reply any) string {
	switch reply := reply.(type) {
	case map[string]string:
		return reply["error"]
	case []any:
		for _, element := range reply {
			if fault := faultIn(element); fault != "" {
				return fault
			}
		}
	}
	return ""
}

// sameJSON reports whether two texts are the same JSON value, however they escape characters and write numbers.
func sameJSON(a, b []byte) bool {
	var x, y any
	return json.Unmarshal(a, &x) == nil && json.Unmarshal(b, &y) == nil && reflect.DeepEqual(x, y)
}
