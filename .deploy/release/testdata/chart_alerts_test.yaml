# rules.yaml has the rules that the chart renders for the release a in the namespace shop.
rule_files: [rules.yaml]
evaluation_interval: 15s
tests:
  - name: only the faults of this release count
    interval: 30s
    input_series:
      - series: 'up{job="duva",namespace="shop",service="a-duva-nodes"}'
        values: 0+0x5
      - series: 'up{job="duva",namespace="shop",service="b-duva-nodes"}'
        values: 0+0x5
      - series: 'duva_finding{job="duva",namespace="shop",service="a-duva-nodes",severity="critical"}'
        values: 1+0x5
      - series: 'duva_finding{job="duva",namespace="blog",service="a-duva-nodes",severity="critical"}'
        values: 1+0x5
    promql_expr_test:
      - expr: &paging count by (alertname, cluster, namespace) (ALERTS{severity="critical",alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="DuvaAllDown",namespace="shop"}', value: 1}
          - {labels: '{alertname="DuvaFinding",namespace="shop"}', value: 1}
