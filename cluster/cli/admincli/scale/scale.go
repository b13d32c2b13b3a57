package scale

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"duva/cluster/topology"
)

// ErrMoving is returned by Step while replicas are moving, which lasts as long as it takes to copy their keys.
var ErrMoving = errors.New("replicas are moving")

// Job is one change of a cluster's size.
type Job struct {
	Nodes []string // client addresses of the desired nodes; new ones need not be running yet

	// Ask runs a command on a node and returns the reply as a string. An error reply is returned as an error.
	Ask func(address string, command ...string) (string, error)

	planned [][]string // the commands of the last plan that the cluster accepted
	// forgetting is the ID in the last CLUSTER FORGET. Step repeats that command even if the node is no longer a
	// member, because its vote may still be needed.
	forgetting string
}

// Step makes as much progress as is currently possible. It returns nil once the unlisted nodes may be stopped, and
// otherwise an error that says what it is waiting for.
func (j *Job) Step() error {
	c, err := j.survey()
	if err != nil {
		return err
	}
	if len(c.missing) > 0 {
		if c.unlistedAlive || len(c.unlisted) > len(c.missing) {
			return fmt.Errorf("no node is removed until all listed nodes are up: %s", strings.Join(c.missing, "; "))
		}
		c.unlisted = nil // these dead members may be the missing nodes
	}
	if err := j.plan(c); err != nil {
		return err
	}
	if j.forgetting != "" && !slices.Contains(c.unlisted, j.forgetting) {
		c.unlisted = append(c.unlisted, j.forgetting)
	}
	if len(c.unlisted) == 0 {
		return nil
	}
	info, err := j.ask(c.contact, "INFO", "cluster")
	if err != nil {
		return err
	}
	if moves := field(info, "cluster_moves"); moves != "0" {
		return fmt.Errorf("%w: CLUSTER MOVES lists %s", ErrMoving, moves)
	}
	for _, id := range slices.Backward(c.unlisted) {
		j.forgetting = id
		if _, err := j.ask(c.contact, "CLUSTER", "FORGET", id); err != nil {
			return err
		}
	}
	return nil
}

// plan tells the cluster where its replicas belong. It sets the replication factor before draining, because the cluster
// refuses to drain a node that the factor requires.
func (j *Job) plan(c cluster) error {
	var commands [][]string
	for _, id := range c.listed { // an interrupted job with a shorter list may have drained them
		commands = append(commands, []string{"CLUSTER", "DRAIN", id, "OFF"})
	}
	if c.replicated {
		factor := min(len(j.Nodes), topology.MaxFactor) // additional nodes are spares
		commands = append(commands, []string{"CLUSTER", "FACTOR", strconv.Itoa(factor)})
	}
	for _, id := range c.unlisted {
		commands = append(commands, []string{"CLUSTER", "DRAIN", id})
	}
	if slices.EqualFunc(commands, j.planned, slices.Equal) {
		return nil
	}
	for _, command := range commands {
		if _, err := j.ask(c.contact, command...); err != nil {
			return err
		}
	}
	j.planned = commands
	return nil
}

// cluster is the result of a survey.
type cluster struct {
	contact          string // the address of a member
	replicated       bool
	listed, unlisted []string // member IDs
	unlistedAlive    bool     // at least one unlisted member is alive
	missing          []string // a reason for each listed address that is not a distinct member
}

// survey compares the cluster's members with the list. It trusts the node that knows the most members, because a new or
// removed node knows only itself.
func (j *Job) survey() (c cluster, err error) {
	var members []member
	ids := make([]string, len(j.Nodes))
	for i, address := range j.Nodes {
		text, err := j.ask(address, "CLUSTER", "MEMBERS")
		if err != nil {
			c.missing = append(c.missing, err.Error())
			continue
		}
		known := parseMembers(text)
		self := slices.IndexFunc(known, func(m member) bool { return m.myself })
		if self < 0 {
			c.missing = append(c.missing, address+" is no member")
			continue
		}
		ids[i] = known[self].id
		if len(known) > len(members) {
			members, c.contact = known, address
		}
	}
	if c.contact == "" {
		return c, fmt.Errorf("no listed node answers: %s", strings.Join(c.missing, "; "))
	}
	for _, m := range members {
		if slices.Contains(ids, m.id) {
			c.listed = append(c.listed, m.id)
		} else {
			c.unlisted = append(c.unlisted, m.id)
			c.unlistedAlive = c.unlistedAlive || !m.dead
		}
	}
	for i, id := range ids {
		switch first := slices.Index(ids, id); {
		case id == "":
		case first < i:
			c.missing = append(c.missing, j.Nodes[i]+" is the same node as "+j.Nodes[first])
		case !slices.Contains(c.listed, id):
			c.missing = append(c.missing, j.Nodes[i]+" is no member")
		}
	}
	info, err := j.ask(c.contact, "INFO", "replication")
	c.replicated = field(info, "replicated") == "1"
	return c, err
}

// ask calls Ask, and adds the command and the node's address to any error.
func (j *Job) ask(address string, command ...string) (string, error) {
	text, err := j.Ask(address, command...)
	if err != nil {
		return "", fmt.Errorf("%s at %s: %w", strings.Join(command, " "), address, err)
	}
	return text, nil
}

// member is a line of CLUSTER MEMBERS, which starts with the ID, address and flags.
type member struct {
	id           string
	myself, dead bool
}

func parseMembers(text string) (all []member) {
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) >= 3 {
			flags := strings.Split(words[2], ",")
			all = append(all, member{words[0], slices.Contains(flags, "myself"), slices.Contains(flags, "fail")})
		}
	}
	return all
}

// field returns the value of a field in INFO output, or "".
func field(info, name string) string {
	_, rest, _ := strings.Cut(info, "\n"+name+":")
	value, _, _ := strings.Cut(rest, "\r")
	return value
}
