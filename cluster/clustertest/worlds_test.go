package clustertest_test

import (
	"testing"

	"duva/cluster/clustertest"
)

func TestSimulatedClustersKeepTheirPromises(t *testing.T) { // conv:M5
	clustertest.Run(t, clustertest.DrawPlan)
}

func TestSimulatedSplitsKeepThePromises(t *testing.T) { // cluster:I17 cluster:I18
	clustertest.Run(t, clustertest.DrawSplitPlan)
}
