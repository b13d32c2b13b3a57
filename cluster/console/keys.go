package console

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"strings"

	"duva/resp"
)

const (
	dumpBytes        = 32 << 20 // size limit for a key that is copied to another slot
	maxKeysPerDelete = 1000     // maximum keys per delete request
)

const (
	errNoKey = "ERR no such key"
	errTaken = "ERR a key with the new name exists already, so nothing was changed"
)

// keyCopy copies or renames a key with its TTL. It never replaces another key.
type keyCopy struct {
	DB, ToDB int
	Key, To  argument
	Rename   bool
}

// copyKey serves /api/copy. It applies a keyCopy with the user's permissions, provided that changes are unlocked.
func (h *Handler) copyKey(w http.ResponseWriter, r *http.Request, v *localClient) {
	var in keyCopy
	if !readJSON(w, r, &in) {
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), runTime)
	defer cancel()
	if !selectDB(ctx, w, v, in.DB) {
		return
	}
	errMsg := in.apply(func(command ...argument) any { return h.runOne(ctx, v, v, command, new(dumpBytes)) })
	h.describe(w.Header(), v)
	_ = json.NewEncoder(w).Encode(editOutcome{Error: errMsg})
}

// apply copies or renames the key. It returns an error message, or "" on success.
func (k *keyCopy) apply(run runner) (errMsg string) {
	command := []argument{argument("COPY"), k.Key, k.To}
	switch {
	case k.Rename && k.ToDB != k.DB:
		return "ERR a renamed key keeps its database: copy it instead"
	case k.Rename:
		command[0] = argument("RENAMENX")
	case k.ToDB != k.DB:
		command = append(command, argument("DB"), argument(strconv.Itoa(k.ToDB)))
	}
	reply := run(command...)
	switch errMsg := errorIn(reply); {
	case strings.HasPrefix(errMsg, "CROSSSLOT") && k.Rename:
		return k.renameAcrossSlots(run)
	case strings.HasPrefix(errMsg, "CROSSSLOT"):
		return k.copyAcrossSlots(run)
	case errMsg != "", reply == int64(1):
		return errMsg
	case run(argument("TYPE"), k.Key) == "none":
		return errNoKey
	}
	return errTaken
}

// copyAcrossSlots copies a key to another slot in a sharded cluster, which no single command can do.
func (k *keyCopy) copyAcrossSlots(run runner) (errMsg string) {
	const why = " (the new name has another slot, so this needs DUMP, PEXPIRETIME and RESTORE)"
	dump, deadline := run(argument("DUMP"), k.Key), run(argument("PEXPIRETIME"), k.Key)
	if errMsg := errorIn([]any{dump, deadline}); errMsg != "" {
		return errMsg + why
	}
	var payload argument
	switch dump := dump.(type) {
	case nil:
		return errNoKey
	case string:
		payload = argument(dump)
	case encoded:
		payload = dump.Bytes
	default:
		return fmt.Sprintf(
			"ERR the key has more than %d MB, which is too much for another slot: give both names the same hash tag",
			dumpBytes>>20)
	}
	switch deadline {
	case int64(-2):
		return errNoKey
	case int64(-1):
		deadline = 0
	}
	if k.ToDB != k.DB {
		if errMsg := errorIn(run(argument("SELECT"), argument(strconv.Itoa(k.ToDB)))); errMsg != "" {
			return errMsg
		}
	}
	switch errMsg = errorIn(run(argument("RESTORE"), k.To, argument(fmt.Sprint(deadline)), payload, argument("ABSTTL"))); {
	case strings.HasPrefix(errMsg, "BUSYKEY"):
		return errTaken
	case errMsg != "":
		return errMsg + why
	}
	return ""
}

// renameAcrossSlots copies a key to another slot, and then deletes the original unless it has changed in the meantime,
// so that no write is lost.
func (k *keyCopy) renameAcrossSlots(run runner) (errMsg string) {
	multi, del := []argument{argument("MULTI")}, []argument{argument("DEL"), k.Key}
	// Queue and discard the deletion first, so that no copy is made for a user who may not delete the key.
	if _, errMsg := inTurn(run, multi, del, []argument{argument("DISCARD")}, []argument{argument("WATCH"), k.Key}); errMsg != "" {
		return errMsg + " (the new name has another slot, so this needs a transaction with DEL)"
	}
	if errMsg := k.copyAcrossSlots(run); errMsg != "" {
		return errMsg
	}
	switch replies, errMsg := inTurn(run, multi, del, []argument{argument("EXEC")}); {
	case errMsg != "":
		return "ERR the key has been copied to the new name, but the old one may still exist: " + errMsg
	case replies == nil:
		return "ERR the key has been copied to the new name, but the old one was not deleted, because it has changed meanwhile"
	}
	return ""
}

// inTurn runs commands in order until one fails, and returns the last reply.
func inTurn(run runner, commands ...[]argument) (reply any, errMsg string) {
	for _, command := range commands {
		reply = run(command...)
		if errMsg = errorIn(reply); errMsg != "" {
			break
		}
	}
	return reply, errMsg
}

// deletion is the response of deleteKeys. A key that does not exist counts as neither deleted nor failed.
type deletion struct {
	Deleted int64  `json:"deleted"`
	Failed  int    `json:"failed"`
	Error   string `json:"error,omitempty"` // the error for the first key that failed
}

// deleteKeys serves /api/delete. It deletes keys with the user's permissions, provided that changes are unlocked. Each
// key gets its own DEL, because the keys may be in different slots, and the user may be allowed to delete only some of
// them. The DELs are pipelined, so they share log entries.
func (h *Handler) deleteKeys(w http.ResponseWriter, r *http.Request, v *localClient) {
	var in struct {
		DB   int
		Keys []argument
	}
	if !readJSON(w, r, &in) {
		return
	}
	if len(in.Keys) == 0 || len(in.Keys) > maxKeysPerDelete {
		http.Error(w, "a deletion needs 1 to "+strconv.Itoa(maxKeysPerDelete)+" keys", http.StatusBadRequest)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), runTime)
	defer cancel()
	if !selectDB(ctx, w, v, in.DB) {
		return
	}
	outcome := deletion{Failed: len(in.Keys)}
	if outcome.Error = h.permit(v, [][]byte{[]byte("DEL"), in.Keys[0]}, slog.Int("keys", len(in.Keys))); outcome.Error == "" {
		outcome = v.delete(ctx, in.Keys)
	}
	h.describe(w.Header(), v)
	_ = json.NewEncoder(w).Encode(outcome)
}

func (v *localClient) delete(ctx context.Context, keys []argument) (d deletion) {
	var commands []byte
	for _, key := range keys {
		commands = resp.AppendCommand(commands, []byte("DEL"), key)
	}
	replies, _, lost := v.exchange(ctx, answerBytes, commands)
	for range keys {
		reply, size, err := resp.Decode(replies)
		errMsg := reply.Err()
		if err != nil || size == 0 {
			errMsg, size =
				fmt.Sprint("UNKNOWN the key may or may not have been deleted: ", cmp.Or(lost, v.lost, err)), 0
		}
		if replies = replies[size:]; errMsg != "" {
			d.Failed, d.Error = d.Failed+1, cmp.Or(d.Error, errMsg)
		} else {
			d.Deleted += reply.Int
		}
	}
	return d
}
