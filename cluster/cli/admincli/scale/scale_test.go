package scale

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// fake is a cluster in which one letter is both the id and the address of a node.
type fake struct {
	members, dead, strangers string
	replicated, moves        int
	refused                  string   // a subcommand that fails
	changes                  []string // the subcommands so far, except DRAIN OFF
}

func (f *fake) job(nodes string) *Job { return &Job{Nodes: strings.Split(nodes, ""), Ask: f.ask} }

func (f *fake) ask(address string, command ...string) (text string, err error) {
	switch {
	case strings.Contains(f.strangers, address):
		return address + " host:1@2 myself,master\n", nil
	case !strings.Contains(f.members, address) || strings.Contains(f.dead, address):
		return "", errors.New("connection refused")
	case command[0] == "INFO":
		return fmt.Sprintf("# Section\r\nreplicated:%d\r\ncluster_moves:%d\r\n", f.replicated, f.moves), nil
	case command[1] == "MEMBERS":
		for id := range strings.SplitSeq(f.members, "") {
			flags := "master"
			if id == address {
				flags = "myself,master"
			} else if strings.Contains(f.dead, id) {
				flags = "master,fail"
			}
			text += id + " host:1@2 " + flags + "\n"
		}
		return text, nil
	case slices.Contains(command, "OFF"):
		return "OK", nil
	case command[1] == "FORGET": // as with TRYAGAIN, even a failure removes the member
		f.members = strings.ReplaceAll(f.members, command[2], "")
	}
	f.changes = append(f.changes, strings.Join(command[1:], " "))
	if command[1] == f.refused {
		return "", errors.New("refused")
	}
	return "OK", nil
}

func TestOneStep(t *testing.T) {
	for name, tt := range map[string]struct {
		cluster                  fake
		nodes, changes, obstacle string
	}{
		"same size":        {fake{members: "abc", moves: 1}, "abc", "", ""},
		"one node is down": {fake{members: "abc", dead: "a"}, "abc", "", ""},
		"grow":             {fake{members: "abc", replicated: 1}, "abcde", "FACTOR 5", ""},
		"shrink":           {fake{members: "abcd", replicated: 1}, "abc", "FACTOR 3,DRAIN d,FORGET d", ""},
		"remove the dead":  {fake{members: "abcd", dead: "d"}, "abc", "DRAIN d,FORGET d", ""},
		"moving":           {fake{members: "abcde", moves: 2}, "abc", "DRAIN d,DRAIN e", "are moving"},
		"no room":          {fake{members: "abcd", refused: "DRAIN"}, "abc", "DRAIN d", "DRAIN d at a: refused"},
		"listed is down":   {fake{members: "abcd", dead: "b"}, "abc", "", "at b: connection refused"},
		"both are down":    {fake{members: "abcde", dead: "be"}, "abcd", "", "at b: connection refused"},
		"typing error":     {fake{members: "abc"}, "abx", "", "at x: connection refused"},
		"stranger":         {fake{members: "abc", strangers: "x"}, "xab", "", "x is no member"},
		"twice":            {fake{members: "abc"}, "aab", "", "the same node"},
		"all are down":     {fake{members: "abc", dead: "abc"}, "abc", "", "no listed node answers"},
	} {
		err := tt.cluster.job(tt.nodes).Step()
		assert.Equal(t, tt.changes, strings.Join(tt.cluster.changes, ","), name)
		if tt.obstacle == "" {
			assert.NoError(t, err, name)
		} else {
			assert.ErrorContains(t, err, tt.obstacle, name)
		}
	}
}

func TestAJobEndsOnlyWhenNoVoteIsNeeded(t *testing.T) {
	f := fake{members: "abcd", moves: 1, refused: "FORGET"}
	job := f.job("abc")
	require.ErrorIs(t, job.Step(), ErrMoving)
	f.moves = 0
	require.Error(t, job.Step())
	require.Error(t, job.Step(), "the node is no member any more, but FORGET has not succeeded")
	f.refused = ""
	require.NoError(t, job.Step())
	assert.Equal(t, []string{"DRAIN d", "FORGET d", "FORGET d", "FORGET d"}, f.changes)
}
