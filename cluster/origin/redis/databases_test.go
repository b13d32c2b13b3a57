package redis_test

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cluster/duvatest"
	"duva/resp/proctest"
)

func TestOneMissingKeyOfAnotherDatabaseKeepsAnOrigin(t *testing.T) {
	old := duvatest.Run(t).Addr()
	cache := duvatest.Run(t, "--origin", "*", "redis://"+old, "write", "through", "timeout", "30s").Addr()
	inDatabase1 := func(address string, command ...string) error {
		c := proctest.Connect(t, "tcp", address)
		_, err := c.Do("SELECT", "1")
		require.NoError(t, err)
		_, err = c.Do(command...)
		return err
	}
	write := []string{"MSET"}
	for i := range 5000 { // several pages
		write = append(write, strconv.Itoa(i), "v")
	}
	require.NoError(t, inDatabase1(old, write...))
	require.NoError(t, inDatabase1(cache, write[:len(write)-2]...))
	_, err := proctest.Ask(cache, "ORIGIN", "REMOVE", "*")
	require.ErrorContains(t, err, "lacks keys of db1")

	require.NoError(t, inDatabase1(cache, write...))
	_, err = proctest.Ask(cache, "ORIGIN", "REMOVE", "*")
	require.NoError(t, err)
}
