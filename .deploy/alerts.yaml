# Alerts for Prometheus. List this file in rule_files, and scrape the http-port of every node in a job named duva.
groups:
  - name: duva
    rules:
      - alert: DuvaDown
        expr: up{job="duva"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "In a cluster the other nodes serve its keys. After ten minutes they copy them to other nodes, if there are any."

      # This also covers origins: a database that is down, stores no writes, or has refused some.
      - alert: DuvaFinding
        expr: duva_finding > 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.id }} {{ $labels.subject }}"
          description: "Send HEALTH FINDINGS to this server: the reply says what this means, and what to do."

      - alert: DuvaWrongValues
        expr: increase(duva_origin_wrong_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} had values of {{ $labels.pattern }} that differed from the database"
          description: "Some changes are not reported, so other keys may be old too. HEALTH FINDINGS names the last key."

      - alert: DuvaKeysWithoutLeader
        expr: max by (job) (redis_cluster_slots_fail) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} slots have no leader: their keys cannot be used"
          description: "A majority of the nodes that hold these keys is dead. Start them again, or see the page Recover of the manual. CLUSTER INFO names the shards."

      - alert: DuvaMemoryNearlyFull
        expr: redis_memory_used_bytes > 0.9 * redis_memory_max_bytes and redis_memory_max_bytes > 0 and on (instance) redis_instance_info{maxmemory_policy="noeviction"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses 90 % of maxmemory, and will refuse writes at 100 %"
          description: "Raise maxmemory, add nodes, or choose a maxmemory-policy that evicts keys."

      - alert: DuvaWithoutMemoryLimit
        expr: redis_memory_max_bytes == 0 and redis_memory_used_rss_bytes > 0.7 * redis_total_system_memory_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no maxmemory and uses 70 % of the machine's memory"
          description: "Set maxmemory. Otherwise the system may kill the server."

      - alert: DuvaRefusesCommands
        expr: sum by (instance, err) (rate(redis_errors_total{err=~"OOM|MISCONF|CLUSTERDOWN|UNKNOWN"}[5m])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} replies {{ $labels.err }} to clients"
          description: "OOM: maxmemory is reached. MISCONF: the last dump failed. CLUSTERDOWN and UNKNOWN: a majority of nodes is missing."

      - alert: DuvaDumpFailed
        expr: redis_rdb_last_bgsave_status == 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} could not write its last dump"
          description: "The log of the server has the reason, for example a full disk."

      - alert: DuvaBackupOverdue
        expr: time() - duva_backup_last_success_timestamp_seconds > 2 * (duva_backup_period_seconds > 0)
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has seen no new backup for two periods"
          description: "HEALTH FINDINGS has the reason, for example a full disk or a wrong key."

      - alert: DuvaTooManyClients
        expr: redis_connected_clients > 0.9 * redis_max_clients or rate(redis_rejected_connections_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has nearly as many clients as maxclients allows"
          description: "Let the applications use a pool of connections, or raise maxclients and the limit of open files."

      - alert: DuvaRestarts
        expr: changes(redis_start_time_seconds[30m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} restarts again and again"
          description: "Its log has the reason. Without a reason in the log, the system may have killed it for lack of memory."
