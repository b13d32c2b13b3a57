package node_test

import (
	"errors"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/cluster/acl"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
	"duva/persist/vfs"
)

// filesOn finds the files of /etc on a disk.
func filesOn(disk vfs.Disk) node.FindFile {
	return func(path string) (vfs.Disk, string, error) { return disk, strings.TrimPrefix(path, "/etc/"), nil }
}

// loadStored reads the configuration and the users as the program does when it starts.
func loadStored(disk vfs.Disk) (*config.Config, *acl.Users, error) {
	read := func(name string) ([]byte, error) { return vfs.ReadFile(disk, name, 1<<30) }
	cfg, err := config.Load([]string{"duva.conf"}, nil, read)
	if err != nil {
		return nil, nil, err
	}
	users, err := node.LoadUsers(cfg, filesOn(disk))
	return cfg, users, err
}

// fromFile returns options for a node that has the given configuration file, and an empty ACL file.
func fromFile(file string, seeds int) nodetest.Options {
	start := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		disk := ports.Disk
		written := errors.Join(vfs.WriteFile(disk, "duva.conf", []byte(file)), vfs.WriteFile(disk, "users.acl", nil))
		loaded, users, err := loadStored(disk)
		if err = errors.Join(written, err); err != nil {
			panic(err)
		}
		*cfg, ports.Users, ports.Files = *loaded, users, filesOn(disk)
		return node.New(sys, cfg, ports)
	}
	return nodetest.Options{Node: start, Seeds: seeds}
}

// awkwardText returns a short text with bytes that mean something in a file.
func awkwardText(r *rand.Rand) (text string) {
	pieces := []string{"a", "B", "*", "#", `"`, "'", `\`, "(", ")", "|", "~", "=", "\x01", "\x7f", "\xa0", "\xff", "é",
		"\u00a0", "\u0085", "\u2028", "\ufeff", "\v", "\n", " ", "\x00", "user", "requirepass", "://"}
	for range r.IntN(4) {
		text += pieces[r.IntN(len(pieces))]
	}
	return text
}

func randomRule(r *rand.Rand) string {
	pick := func(text string) string { return words(text)[r.IntN(len(words(text)))] }
	switch r.IntN(5) {
	case 0:
		return "(" + randomRule(r) + " " + randomRule(r) + ")"
	case 1, 2:
		return pick("~ %R~ %W~ & > +select| +get|") + awkwardText(r)
	}
	return pick("on off nopass resetpass reset allkeys resetkeys allchannels resetchannels clearselectors +@all " +
		"-@all +@read -@dangerous +get -select +config|get -config|set db=1,2 alldbs resetdbs")
}

var storedFiles = map[string]string{
	"user lines": "dir /data\nrequirepass first\n",
	"aclfile":    "dir /data\nrequirepass first\naclfile /etc/users.acl\n",
}

func TestTheUsersSurviveARewriteAndARestart(t *testing.T) {
	for name, file := range storedFiles {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, fromFile(file, 0), func(t *testing.T, w *nodetest.World) {
				w.Pipeline(words("AUTH first"), words("ACL SETUSER admin on nopass ~* &* +@all")).Wait()
				for range 25 {
					commands := [][]string{words("AUTH admin x")}
					for range 12 {
						name := []string{awkwardText(w.Rand), "ann", "default"}[w.Rand.IntN(3)]
						command := []string{"ACL", "SETUSER", name, randomRule(w.Rand), randomRule(w.Rand)}
						commands = append(commands, command)
					}
					commands = append(commands, [][]string{
						words("PING"), {"CONFIG", "SET", "requirepass", awkwardText(w.Rand)},
						words("CONFIG SET acl-pubsub-default allchannels"),
					}[w.Rand.IntN(3)], words("ACL SAVE"), words("CONFIG REWRITE"))
					require.Equal(t, "+OK", w.Pipeline(commands...).Wait()[len(commands)-1])
					_, users, err := loadStored(w.Disk)
					require.NoError(t, err)
					require.Equal(t, w.Node.Users().File(), users.File())
				}
			})
		})
	}
}

func TestTheLongestUsersAreEitherStoredOrRefused(t *testing.T) {
	simtest.Slow(t)
	pattern := "~" + strings.Repeat("x", acl.MaxRuleBytes-len("off ~ &* -@all"))
	for name, file := range storedFiles {
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, fromFile(file, 1), func(t *testing.T, w *nodetest.World) {
				save := map[string]string{"user lines": "CONFIG REWRITE", "aclfile": "ACL SAVE"}[name]
				for _, count := range []int{1, 260} {
					require.NoError(t, w.Node.UpdateUsers(func(users *acl.Users) (_ *acl.Users, err error) {
						for i := 0; i < count && err == nil; i++ {
							users, err = users.Set("u"+strconv.Itoa(i), "reset", "&*")
							if err == nil {
								users, err = users.Set("u"+strconv.Itoa(i), pattern)
							}
						}
						return users, err
					}))
					reply := w.Pipeline(words("AUTH first"), words(save)).Wait()[1]
					assert.Equal(t, count == 1, reply == "+OK", reply)
					_, users, err := loadStored(w.Disk)
					require.NoError(t, err)
					assert.Len(t, users.All(), 2)
				}
			})
		})
	}
}
