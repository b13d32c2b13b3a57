//go:build interop

package sqldrivers

import (
	"testing"

	"duva/cluster/tests/porttest"
)

func TestMain(m *testing.M) { porttest.Main(m) }

// clauses run one after the other, because they share a server that some of them restart.
var clauses = []struct {
	name string
	test func(*testing.T, *database)
}{
	{"ARowHasOnlyOneKey", aRowHasOnlyOneKey},
	{"OptionsShapeTheValue", optionsShapeTheValue},
	{"FillLoadsAllRows", fillLoadsAllRows},
	{"ClientsShareOneQuery", clientsShareOneQuery},
	{"LoadsSurviveAMigration", loadsSurviveAMigration},
	{"ALockedTableTakesNoFurtherSessions", aLockedTableTakesNoFurtherSessions},
	{"KeysFollowTheTypeOfTheirColumn", keysFollowTheTypeOfTheirColumn},
	{"AnOutageEndsWithARestart", anOutageEndsWithARestart},
	{"UsualTypesAreReadAndWritten", usualTypesAreReadAndWritten},
	{"EachLoginMethodWorks", eachLoginMethodWorks},
	{"CertificatesAreVerified", certificatesAreVerified},
	{"ErrorsNameWhatIsMissing", errorsNameWhatIsMissing},
	{"WritesChangeOnlyTheirColumns", writesChangeOnlyTheirColumns},
	{"CountersStartFromTheirDefaults", countersStartFromTheirDefaults},
	{"ARefusedWriteChangesNothing", aRefusedWriteChangesNothing},
	{"OwnStatementsWrite", ownStatementsWrite},
	{"RowsExpire", rowsExpire},
	{"NoUpdateOfAnotherWriterIsLost", noUpdateOfAnotherWriterIsLost},
	{"WritesAreStoredOnceThroughKills", writesAreStoredOnceThroughKills},
	{"DerivedKeysAreExact", derivedKeysAreExact},
	{"UnprovenTablesInvalidateAllKeys", unprovenTablesInvalidateAllKeys},
	{"DependenciesAreDerivedAgain", dependenciesAreDerivedAgain},
	{"AWideIDInvalidatesOnlyItsKeys", aWideIDInvalidatesOnlyItsKeys},
	{"TheFindingNamesTheCureForANewPartition", theFindingNamesTheCureForANewPartition},
	{"WrongDependenciesAreReported", wrongDependenciesAreReported},
	{"FunctionsAreReportedAndAutoMayBeATable", functionsAreReportedAndAutoMayBeATable},
	{"SyncLeavesNoOldRead", syncLeavesNoOldRead},
	{"EachKindOfChangeIsFollowed", eachKindOfChangeIsFollowed},
	{"AJoinFollowsItsTables", aJoinFollowsItsTables},
}

func TestContract(t *testing.T) {
	for _, product := range products {
		t.Run(product, func(t *testing.T) {
			t.Parallel()
			createDatabase := startServer(t, product)
			for _, clause := range clauses {
				t.Run(clause.name, func(t *testing.T) { clause.test(t, createDatabase(t)) })
			}
		})
	}
}
