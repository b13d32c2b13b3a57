package console

import (
	"context"
	"encoding/json"
	"net/http"
	"reflect"
	"strings"
)

// editAttempts is how many times an edit is tried when other clients keep changing its key. After that it fails.
const editAttempts = 5

const errKeyIsBusy = "ERR other clients change this key all the time, so the edit was not made: try again, or send the command in the shell"

// edit is a change to a key that is applied only if the key is still as the user saw it. It therefore neither
// overwrites a newer value, nor recreates a key that has expired in the meantime, which would lose its TTL.
type edit struct {
	DB       int
	Key      argument
	Expect   []expectation
	Commands [][]argument
}

// expectation is a command that reads the key, and the reply that it must return, in the format of jsonValue.
type expectation struct {
	Command []argument
	Reply   json.RawMessage
}

// editOutcome is the response to an edit. It is empty if the edit was applied.
type editOutcome struct {
	Unmet *int   `json:"unmet,omitempty"` // index of the first failed expectation; nothing was changed
	Error string `json:"error,omitempty"`
}

// edit serves /api/edit. It applies an edit with the user's permissions, provided that changes are unlocked.
func (h *Handler) edit(w http.ResponseWriter, r *http.Request, v *localClient) {
	var in edit
	if !readJSON(w, r, &in) {
		return
	}
	if len(in.Commands) == 0 || len(in.Expect)+len(in.Commands) > maxCommands {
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

// runner runs a command and returns the reply in the format of jsonValue. All calls use the same client. After an error
// the caller closes that client, which also discards any open transaction.
type runner func(command ...argument) any

// apply checks the expectations under WATCH, and runs the commands in a transaction. A user who may not use
// transactions can still make a single-command edit, which then runs directly after the checks.
func (e *edit) apply(run runner) editOutcome {
	for range editAttempts {
		errMsg := errorIn(run(argument("WATCH"), e.Key))
		if !e.canRunAfter(errMsg) {
			return editOutcome{Error: errMsg}
		}
		if outcome := e.check(run); outcome != (editOutcome{}) {
			return outcome
		}
		if errMsg = errorIn(run(argument("MULTI"))); !e.canRunAfter(errMsg) {
			return editOutcome{Error: errMsg}
		}
		if errMsg != "" {
			return editOutcome{Error: errorIn(run(e.Commands[0]...))}
		}
		for _, command := range e.Commands {
			if errMsg := errorIn(run(command...)); errMsg != "" {
				return editOutcome{Error: errMsg}
			}
		}
		if replies := run(argument("EXEC")); replies != nil {
			return editOutcome{Error: errorIn(replies)}
		}
	}
	return editOutcome{Error: errKeyIsBusy}
}

// canRunAfter reports whether the edit can continue after WATCH or MULTI returned errMsg, which is "" on success.
func (e *edit) canRunAfter(errMsg string) bool {
	return errMsg == "" || len(e.Commands) == 1 && strings.HasPrefix(errMsg, "NOPERM")
}

// check returns an empty outcome if all expectations hold.
func (e *edit) check(run runner) editOutcome {
	for i, expected := range e.Expect {
		reply := run(expected.Command...)
		if errMsg := errorIn(reply); errMsg != "" {
			return editOutcome{Error: errMsg}
		}
		if text, _ := json.Marshal(reply); !sameJSON(text, expected.Reply) { // a reply always marshals
			return editOutcome{Unmet: &i}
		}
	}
	return editOutcome{}
}

// errorIn returns the first error message in a reply in the format of jsonValue, or "".
func errorIn(reply any) string {
	switch reply := reply.(type) {
	case map[string]string:
		return reply["error"]
	case []any:
		for _, element := range reply {
			if errMsg := errorIn(element); errMsg != "" {
				return errMsg
			}
		}
	}
	return ""
}

// sameJSON reports whether a and b encode the same JSON value, regardless of escaping and number formatting.
func sameJSON(a, b []byte) bool {
	var x, y any
	return json.Unmarshal(a, &x) == nil && json.Unmarshal(b, &y) == nil && reflect.DeepEqual(x, y)
}
