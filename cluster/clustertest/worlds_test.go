package clustertest_test

import (
	"testing"

	"duva/actor/sim/simtest"
	"duva/cluster/clustertest"
)

func TestSimulatedClustersKeepTheirPromises(t *testing.T) { // conv:M5
	clustertest.Run(t, clustertest.DrawPlan)
}

func TestSimulatedSplitsKeepThePromises(t *testing.T) { // cluster:I17 cluster:I18
	simtest.Slow(t)
	clustertest.Run(t, clustertest.DrawSplitPlan)
}
