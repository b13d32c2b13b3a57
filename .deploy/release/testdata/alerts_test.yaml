# Tests for promtool test rules. Each series has a value for every 30 s.
rule_files: [../../alerts.yaml]
evaluation_interval: 15s
tests:
  - name: three nodes die one after the other, and one returns
    interval: 30s
    input_series:
      - series: 'up{job="duva",instance="a"}'
        values: 1 0+0x40
      - series: 'up{job="duva",instance="b"}'
        values: 1+0x10 0+0x30
      - series: 'up{job="duva",instance="c"}'
        values: 1+0x20 0+0x9 1+0x9
      - series: 'redis_cluster_slots_fail{job="duva",instance="c"}'
        values: 0+0x10 16384+0x9 stale
      - series: 'duva_shards{job="duva",instance="c"}'
        values: 1+0x20 stale
    promql_expr_test:
      - expr: &paging count by (alertname, cluster, namespace) (ALERTS{severity="critical",alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: *paging
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="DuvaKeysWithoutLeader"}', value: 1}
      - expr: *paging
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="DuvaAllDown"}', value: 1}
      - expr: *paging
        eval_time: 16m
        exp_samples: []

  - name: a living cluster does not hide a dead one
    interval: 30s
    input_series:
      - series: 'up{job="duva",instance="a",cluster="x"}'
        values: 1 0+0x9
      - series: 'up{job="duva",instance="b",cluster="y"}'
        values: 1+0x9
    promql_expr_test:
      - expr: *paging
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="DuvaAllDown",cluster="x"}', value: 1}
    alert_rule_test:
      - alertname: DuvaAllDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: duva, cluster: x}
            exp_annotations:
              summary: "x: no server answers"
              description: >-
                Start the servers, or repair the network.
                If you have removed them on purpose, this alert ends after an hour.

  - name: the pods of a release disappear
    interval: 30s
    input_series:
      - series: 'up{job="duva",instance="a",namespace="shop",service="a"}'
        values: 1 stale
      - series: 'up{job="duva",instance="b",namespace="shop",service="b"}'
        values: 1+0x130
    promql_expr_test:
      - expr: *paging
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="DuvaAllDown",namespace="shop"}', value: 1}
      - expr: *paging
        eval_time: 62m
        exp_samples: []

  - name: new labels, and the targets of other programs, page nobody
    interval: 30s
    input_series:
      - series: 'up{job="duva",instance="a"}'
        values: 1 stale
      - series: 'up{job="duva",instance="a",cluster="x"}'
        values: _ 1+0x9
      - series: 'up{job="node",instance="b"}'
        values: 0+0x9
    promql_expr_test:
      - expr: *paging
        eval_time: 3m
        exp_samples: []

  - name: a rolling restart with a few errors pages nobody
    interval: 30s
    input_series:
      - series: 'up{job="duva",instance="a"}'
        values: 1 0+0x2 1+0x12
      - series: 'up{job="duva",instance="b"}'
        values: 1+0x4 0+0x2 1+0x8
      - series: 'up{job="duva",instance="c"}'
        values: 1+0x8 stale
      - series: 'up{job="duva",instance="d"}'
        values: _x11 1+0x5
      - series: 'redis_errors_total{job="duva",instance="a",err="UNKNOWN"}'
        values: 0+0x4 1+0x3 2+0x9
      - series: 'duva_shards{job="duva",instance="a"}'
        values: 1+0x18
    promql_expr_test:
      - expr: *paging
        eval_time: 2m
        exp_samples: []
      - expr: *paging
        eval_time: 4m
        exp_samples: []
      - expr: *paging
        eval_time: 6m
        exp_samples: []
      - expr: *paging
        eval_time: 8m
        exp_samples: []

  - name: a quick restart of a standalone server pages nobody
    interval: 30s
    input_series:
      - series: 'up{job="duva",instance="a"}'
        values: 1 0 1
    promql_expr_test:
      - expr: *paging
        eval_time: 45s
        exp_samples: []

  - name: findings keep their severity, and alerts their cluster
    interval: 30s
    input_series:
      - series: 'duva_finding{job="duva",instance="a",cluster="x",id="memory-full",severity="critical"}'
        values: _ 1+0x14
      - series: 'duva_finding{job="duva",instance="a",cluster="x",id="node-dead",severity="warning"}'
        values: 1+0x15
      - series: 'redis_cluster_slots_fail{job="duva",instance="a",cluster="x"}'
        values: 0 9+0x14
      - series: 'redis_errors_total{job="duva",instance="a",cluster="x",err="NOREPLICAS"}'
        values: 0+5x15
      - series: 'duva_shards{job="duva",instance="a",cluster="x"}'
        values: 1+0x15
    promql_expr_test:
      - expr: *paging
        eval_time: 90s
        exp_samples:
          - {labels: '{alertname="DuvaFinding",cluster="x"}', value: 1}
          - {labels: '{alertname="DuvaKeysWithoutLeader",cluster="x"}', value: 1}
      - expr: *paging
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="DuvaFinding",cluster="x"}', value: 1}
          - {labels: '{alertname="DuvaKeysWithoutLeader",cluster="x"}', value: 1}
          - {labels: '{alertname="DuvaRefusesCommands",cluster="x"}', value: 1}

  - name: a job with another name is a warning
    interval: 30s
    input_series:
      - series: 'up{job="cache",instance="a"}'
        values: 1+0x15
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="DuvaNotScraped",severity="warning"}', value: 1}

  - name: annotated pods die or disappear in a job that other programs share
    interval: 30s
    input_series:
      - series: 'up{job="kubernetes-pods",instance="a",namespace="shop",app="duva"}'
        values: 1 0+0x15
      - series: 'up{job="kubernetes-pods",instance="b",namespace="shop",app="web"}'
        values: 1+0x15
      - series: 'up{job="kubernetes-pods",instance="c",namespace="blog",app="duva"}'
        values: 1 stale
      - series: 'up{job="kubernetes-pods",instance="d",namespace="wiki",app="duva"}'
        values: 1+0x15
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="DuvaAllDown",namespace="shop"}', value: 1}
          - {labels: '{alertname="DuvaAllDown",namespace="blog"}', value: 1}
          - {labels: '{alertname="DuvaDown",namespace="shop"}', value: 1}

  - name: requests are slow for long at one server, after a failover at another, and rare at a third
    interval: 30s
    input_series:
      - series: 'duva_request_duration_seconds_bucket{job="duva",instance="slow",le="0.067108864"}'
        values: 0+2700x30
      - series: 'duva_request_duration_seconds_bucket{job="duva",instance="slow",le="0.268435456"}'
        values: 0+3000x30
      - series: 'duva_request_duration_seconds_bucket{job="duva",instance="slow",le="+Inf"}'
        values: 0+3000x30
      - series: 'duva_request_duration_seconds_count{job="duva",instance="slow"}'
        values: 0+3000x30
      - series: 'duva_request_duration_seconds_bucket{job="duva",instance="failover",le="0.067108864"}'
        values: 0+3000x5 15000+3000x24
      - series: 'duva_request_duration_seconds_bucket{job="duva",instance="failover",le="0.268435456"}'
        values: 0+3000x30
      - series: 'duva_request_duration_seconds_bucket{job="duva",instance="failover",le="+Inf"}'
        values: 0+3000x30
      - series: 'duva_request_duration_seconds_count{job="duva",instance="failover"}'
        values: 0+3000x30
      - series: 'duva_request_duration_seconds_bucket{job="duva",instance="idle",le="0.067108864"}'
        values: 0+0x30
      - series: 'duva_request_duration_seconds_bucket{job="duva",instance="idle",le="0.268435456"}'
        values: 0+3x30
      - series: 'duva_request_duration_seconds_bucket{job="duva",instance="idle",le="+Inf"}'
        values: 0+3x30
      - series: 'duva_request_duration_seconds_count{job="duva",instance="idle"}'
        values: 0+3x30
      - series: 'duva_request_seconds_total{job="duva",instance="slow",cause="disk"}'
        values: 0+10x30
      - series: 'duva_request_seconds_total{job="duva",instance="slow",cause="majority"}'
        values: 0+30x30
      - series: 'duva_request_seconds_total{job="duva",instance="slow",cause="origin"}'
        values: 0+0x30
      - series: 'duva_request_seconds_total{job="duva",instance="failover",cause="origin"}'
        values: 0+99x30
    promql_expr_test:
      - expr: *paging
        eval_time: 14m
        exp_samples: []
    alert_rule_test:
      - alertname: DuvaSlowRequests
        eval_time: 9m
      - alertname: DuvaSlowRequests
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, job: duva, instance: slow}
            exp_annotations:
              summary: "duva: slow needs 248.3ms or more for 1 % of its requests"
              description: "The causes of their time are: majority 75%. disk 25%. See monitoring.md for what they mean."

  - name: the same faults raise alerts for Duva, but not for a Redis in the same job
    interval: 30s
    input_series:
      - {series: 'up{job="pods",app="duva"}', values: 1+0x15}
      - {series: 'duva_shards{job="pods",service="duva",instance="a"}', values: 1+0x15}
      - {series: 'duva_shards{job="pods",service="duva",instance="b"}', values: 1+0x15}
      - {series: 'redis_cluster_slots_fail{job="pods",service="duva",instance="a"}', values: 9+0x15}
      - {series: 'redis_memory_used_bytes{job="pods",service="duva",instance="a"}', values: 99+0x15}
      - {series: 'redis_memory_max_bytes{job="pods",service="duva",instance="a"}', values: 100+0x15}
      - {series: 'redis_instance_info{job="pods",service="duva",instance="a",maxmemory_policy="noeviction"}', values: 1+0x15}
      - {series: 'redis_errors_total{job="pods",service="duva",instance="a",err="OOM"}', values: 0+5x15}
      - {series: 'redis_rdb_last_bgsave_status{job="pods",service="duva",instance="a"}', values: 0+0x15}
      - {series: 'redis_connected_clients{job="pods",service="duva",instance="a"}', values: 99+0x15}
      - {series: 'redis_max_clients{job="pods",service="duva",instance="a"}', values: 100+0x15}
      - {series: 'redis_start_time_seconds{job="pods",service="duva",instance="a"}', values: 0+30x15}
      - {series: 'redis_rejected_connections_total{job="pods",service="duva",instance="b"}', values: 0+5x15}
      - {series: 'redis_memory_max_bytes{job="pods",service="duva",instance="b"}', values: 0+0x15}
      - {series: 'redis_memory_used_rss_bytes{job="pods",service="duva",instance="b"}', values: 99+0x15}
      - {series: 'redis_total_system_memory_bytes{job="pods",service="duva",instance="b"}', values: 100+0x15}
      - {series: 'redis_cluster_slots_fail{job="pods",service="redis",instance="a"}', values: 9+0x15}
      - {series: 'redis_memory_used_bytes{job="pods",service="redis",instance="a"}', values: 99+0x15}
      - {series: 'redis_memory_max_bytes{job="pods",service="redis",instance="a"}', values: 100+0x15}
      - {series: 'redis_instance_info{job="pods",service="redis",instance="a",maxmemory_policy="noeviction"}', values: 1+0x15}
      - {series: 'redis_errors_total{job="pods",service="redis",instance="a",err="OOM"}', values: 0+5x15}
      - {series: 'redis_rdb_last_bgsave_status{job="pods",service="redis",instance="a"}', values: 0+0x15}
      - {series: 'redis_connected_clients{job="pods",service="redis",instance="a"}', values: 99+0x15}
      - {series: 'redis_max_clients{job="pods",service="redis",instance="a"}', values: 100+0x15}
      - {series: 'redis_start_time_seconds{job="pods",service="redis",instance="a"}', values: 0+30x15}
      - {series: 'redis_rejected_connections_total{job="pods",service="redis",instance="b"}', values: 0+5x15}
      - {series: 'redis_memory_max_bytes{job="pods",service="redis",instance="b"}', values: 0+0x15}
      - {series: 'redis_memory_used_rss_bytes{job="pods",service="redis",instance="b"}', values: 99+0x15}
      - {series: 'redis_total_system_memory_bytes{job="pods",service="redis",instance="b"}', values: 100+0x15}
    promql_expr_test:
      - expr: count by (service) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{service="duva"}', value: 8}
