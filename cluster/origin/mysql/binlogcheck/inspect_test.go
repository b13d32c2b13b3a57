package binlogcheck

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/driver/keyvariants"
	"duva/cluster/origin/mysql/binlog"
	"duva/config"
)

// shop returns an inspector for the tables parent and child, and a view v of the first. The user may see the triggers
// of parent.
func shop() *Inspector {
	return &Inspector{Schema: "shop", Ask: func(_ int, sql string, args ...string) ([][]string, error) {
		switch {
		case sql == "SHOW CREATE TABLE `shop`.`child`":
			return [][]string{{"", "(PRIMARY KEY (id), REFERENCES parent (id) ON DELETE CASCADE) ENGINE=InnoDB"}}, nil
		case sql == "SHOW CREATE TABLE `shop`.`parent`":
			return [][]string{{"", "ENGINE=InnoDB"}}, nil
		case sql == columnsQuery:
			return [][]string{
				{"id", "char", "char(9)", "utf8mb4_bin", "", "1", ""},
				{"name", "char", "char(9)", "utf8mb4_general_ci", "", "2", ""},
				{"town", "char", "char(9)", "utf8mb4_lithuanian_ci", "", "3", ""},
			}, nil
		case sql == kindQuery && args[1] == "v":
			return [][]string{{"VIEW"}}, nil
		case sql == viewQuery:
			return [][]string{{"select id from shop.parent"}}, nil
		case sql == triggerGrantsQuery:
			return [][]string{{"shop", "parent"}}, nil
		case strings.HasPrefix(sql, "SELECT engine"):
			return [][]string{{"InnoDB"}}, nil
		}
		return nil, nil
	}}
}

func TestTheTablesOfAViewNeedDependencies(t *testing.T) {
	s := &config.Origin{Get: "SELECT id FROM v"}
	assert.ErrorContains(t, shop().Inspect(0, s).Err, "also reads `shop`.`parent`")
	s.Depends = []config.Dependency{{Table: "parent"}}
	assert.NoError(t, shop().Inspect(0, s).Err)
}

func TestTheParentOfACascadeIsWatched(t *testing.T) {
	l := shop().Inspect(0, &config.Origin{Table: "child"})
	require.NoError(t, l.Err)
	want := []binlog.Watch{{Columns: []binlog.Column{{}}, OnDelete: true}}
	assert.Equal(t, want, l.Watches[TableName("parent", "shop")])
}

func TestTheRowEndOfAVersionedParentIsWatched(t *testing.T) {
	for period, at := range map[string]int{"": 4, "PERIOD FOR SYSTEM_TIME (`town`, `name`)": 1} {
		i := shop()
		ask := i.Ask
		i.Ask = func(columns int, sql string, args ...string) ([][]string, error) {
			if sql == "SHOW CREATE TABLE `shop`.`parent`" {
				return [][]string{{"", "(" + period + ") ENGINE=InnoDB WITH SYSTEM VERSIONING"}}, nil
			}
			return ask(columns, sql, args...)
		}
		l := i.Inspect(0, &config.Origin{Table: "child"})
		require.NoError(t, l.Err)
		want := binlog.Watch{Columns: []binlog.Column{{At: at}}, OnUpdate: true}
		assert.Contains(t, l.Watches[TableName("parent", "shop")], want)
	}
}

func TestOneCaselessDependencyMakesAStarCaseless(t *testing.T) {
	l := shop().Inspect(0, &config.Origin{Pattern: "k:*", Depends: []config.Dependency{
		{Table: "parent", Columns: []string{"name"}}, {Table: "child", Columns: []string{"id"}},
	}})
	require.NoError(t, l.Err)
	assert.Equal(t, keyvariants.Rule{keyvariants.Caseless}, l.Spelling)
}

func TestACollationWithUnknownEqualLettersNamesNoKeys(t *testing.T) {
	in, kinds := shop().begin(0), map[string]bool{}
	in.derivedColumns(TableName("parent", "shop"), kinds)
	assert.True(t, kinds["utf8mb4_general_ci"])
	assert.False(t, kinds["utf8mb4_lithuanian_ci"])
}

func TestATableWithHiddenTriggersIsNotIsolated(t *testing.T) {
	i := shop()
	i.Inspect(0, new(config.Origin)) // reads the grants
	assert.True(t, i.Isolated(TableName("parent", "shop")))
	assert.False(t, i.Isolated(TableName("child", "shop")))
}
