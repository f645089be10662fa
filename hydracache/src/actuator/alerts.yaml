# Alert rules for Prometheus. docs/operations/cluster.md of HydraCache says what to do.
groups:
  - name: hydracache
    rules:
      - alert: HydraCacheNoLeader
        expr: max by (job, namespace, cluster_name) (hydracache_cluster_has_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The cluster {{ $labels.cluster_name }} has no leader. All reads go to the source, and invalidations fail."
      - alert: HydraCacheNoLease
        expr: hydracache_cluster_has_lease == 0 and on (job, namespace, cluster_name) hydracache_cluster_has_leader == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has no lease. Its reads go to the source."
      # Only nodes with a lease count: one that is cut off misses all others. The value is the number of spare voters.
      - alert: HydraCacheNodeMissing
        expr: >
          min by (job, namespace, cluster_name, missing_node) (
            (hydracache_cluster_node_missing == 1) * ignoring (missing_node) group_left ()
            (hydracache_cluster_spare_voters and hydracache_cluster_has_lease == 1))
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.missing_node }} of the cluster {{ $labels.cluster_name }} does not answer. {{ $value }} more voters may fail."
      - alert: HydraCacheNodeFailed
        expr: hydracache_cluster_failed == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot work. The route /health of its actuator says why."
      - alert: HydraCacheTierUnavailable
        expr: hydracache_tier_available == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not reach the second tier of {{ $labels.cache }}."
      - alert: HydraCacheBusUnreadable
        expr: hydracache_bus_readable == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot read the invalidation bus of {{ $labels.cache }}, and keeps flushing that cache."
      - alert: HydraCacheUnconfirmedWrites
        expr: increase(hydracache_unconfirmed_writes_total[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Writes of {{ $labels.instance }} were not confirmed. Other processes may return old values of {{ $labels.cache }}."
