# Alerts for Prometheus. List this file in rule_files, and scrape the http-port of every node in a job whose name
# begins with duva, at least every 30 s. Page for the severity critical. In any other job, the targets need the label
# app="duva". The usual job for annotated pods copies it from the pods of kubernetes.yaml.
#
# Targets with the same labels job, cluster, namespace and service are one cluster. So give each cluster, and each
# standalone server, its own value for one of them. The chart's ServiceMonitor does that.
#
# The exporter of a real Redis has the same names. So each rule for redis_* also requires the metric duva_shards.
groups:
  - name: duva
    interval: 15s
    rules:
      # Service discovery drops the targets of deleted pods, so those of the last hour count too, unless only their
      # labels have changed.
      - alert: DuvaAllDown
        expr: |
          count by (job, cluster, namespace, service) (
            (up{job=~"duva.*"} or up{app="duva"})
            or on (instance) (max_over_time(up{job=~"duva.*"}[1h]) or max_over_time(up{app="duva"}[1h]))
          )
          unless count by (job, cluster, namespace, service) ((up{job=~"duva.*"} or up{app="duva"}) == 1)
        for: 45s
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.cluster $labels.service $labels.job }}: no server answers"
          description: "Start the servers, or repair the network. If you have removed them on purpose, this alert ends after an hour."

      - alert: DuvaNotScraped
        expr: absent(up{job=~"duva.*"}) unless on () up{app="duva"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Prometheus has no target of Duva, so it cannot notice an outage'
          description: "Scrape the http-port of every node in a job whose name begins with duva, or with the label app=duva."

      - alert: DuvaDown
        expr: (up{job=~"duva.*"} or up{app="duva"}) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.cluster $labels.service $labels.job }}: {{ $labels.instance }} does not answer"
          description: "In a cluster the other nodes serve its keys. After ten minutes they copy them to other nodes, if there are any."

      # Each finding brings its severity. This also covers origins: a database that is down, stores no writes, or has refused some.
      - alert: DuvaFinding
        expr: duva_finding > 0
        for: 45s
        annotations:
          summary: "{{ or $labels.cluster $labels.service $labels.job }}: {{ $labels.instance }}: {{ $labels.id }} {{ $labels.subject }}"
          description: "Send HEALTH FINDINGS to this server: the reply says what this means, and what to do."

      - alert: DuvaWrongValues
        expr: increase(duva_origin_wrong_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.cluster $labels.service $labels.job }}: {{ $labels.instance }} had values of {{ $labels.pattern }} that differed from the database"
          description: "Some changes are not reported, so other keys may be old too. HEALTH FINDINGS names the last key."

      - alert: DuvaKeysWithoutLeader
        expr: max by (job, cluster, namespace, service) (redis_cluster_slots_fail and duva_shards) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.cluster $labels.service $labels.job }}: {{ $value }} slots have no leader: their keys cannot be used"
          description: "A majority of the nodes that hold these keys is dead. Start them again, or see recover.md. CLUSTER INFO names the shards."

      - alert: DuvaMemoryNearlyFull
        expr: redis_memory_used_bytes > 0.9 * redis_memory_max_bytes and redis_memory_max_bytes > 0 and on (job, cluster, namespace, service, instance) redis_instance_info{maxmemory_policy="noeviction"} and duva_shards
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.cluster $labels.service $labels.job }}: {{ $labels.instance }} uses 90 % of maxmemory, and will refuse writes at 100 %"
          description: "Raise maxmemory, add nodes, or choose a maxmemory-policy that evicts keys."

      - alert: DuvaWithoutMemoryLimit
        expr: redis_memory_max_bytes == 0 and redis_memory_used_rss_bytes > 0.7 * redis_total_system_memory_bytes and duva_shards
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.cluster $labels.service $labels.job }}: {{ $labels.instance }} has no maxmemory and uses 70 % of the machine's memory"
          description: "Set maxmemory. Otherwise the system may kill the server."

      # The range is much shorter than the wait, so that the errors of a few failovers do not add up to an alert.
      - alert: DuvaRefusesCommands
        expr: sum by (job, cluster, namespace, service, instance, err) (rate(redis_errors_total{err=~"OOM|MISCONF|CLUSTERDOWN|UNKNOWN|NOREPLICAS"}[2m]) and ignoring (err) last_over_time(duva_shards[2m])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.cluster $labels.service $labels.job }}: {{ $labels.instance }} replies {{ $labels.err }} to clients"
          description: "OOM: maxmemory is reached. MISCONF: the disk is full, or the last dump failed. CLUSTERDOWN and UNKNOWN: a majority of nodes is missing. NOREPLICAS: min-replicas-to-write is set."

      # The range is much shorter than the wait, so that a failover raises no alert. A server with hardly any requests raises none
      # either. Choose a lower limit than 0.1 s if your applications need it, or a higher one for a slow origin.
      - alert: DuvaSlowRequests
        expr: |
          histogram_quantile(0.99, rate(duva_request_duration_seconds_bucket[2m])) > 0.1
          and rate(duva_request_duration_seconds_count[2m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.cluster $labels.service $labels.job }}: {{ $labels.instance }} needs {{ humanizeDuration $value }} or more for 1 % of its requests"
          description: >-
            {{ $times := printf "rate(duva_request_seconds_total{job=%q,cluster=%q,namespace=%q,service=%q,instance=%q}[2m])"
            $labels.job $labels.cluster $labels.namespace $labels.service $labels.instance -}}
            The causes of their time are:{{ range printf "sort_desc(%s / scalar(sum(%s)) > 0.01)" $times $times | query }}
            {{ .Labels.cause }} {{ humanizePercentage .Value }}.{{ end }}
            See monitoring.md for what they mean.

      - alert: DuvaDumpFailed
        expr: redis_rdb_last_bgsave_status == 0 and duva_shards
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.cluster $labels.service $labels.job }}: {{ $labels.instance }} could not write its last dump"
          description: "The log of the server has the reason, for example a full disk."

      - alert: DuvaBackupOverdue
        expr: time() - duva_backup_last_success_timestamp_seconds > 2 * (duva_backup_period_seconds > 0)
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.cluster $labels.service $labels.job }}: {{ $labels.instance }} has seen no new backup for two periods"
          description: "HEALTH FINDINGS has the reason, for example a full disk or a wrong key."

      - alert: DuvaTooManyClients
        expr: (redis_connected_clients > 0.9 * redis_max_clients or rate(redis_rejected_connections_total[5m]) > 0) and last_over_time(duva_shards[5m])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.cluster $labels.service $labels.job }}: {{ $labels.instance }} has nearly as many clients as maxclients allows"
          description: "Let the applications use a pool of connections, or raise maxclients and the limit of open files."

      - alert: DuvaRestarts
        expr: changes(redis_start_time_seconds[30m]) > 2 and last_over_time(duva_shards[30m])
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.cluster $labels.service $labels.job }}: {{ $labels.instance }} restarts again and again"
          description: "Its log has the reason. Without a reason in the log, the system may have killed it for lack of memory."
