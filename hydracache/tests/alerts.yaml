# For `promtool test rules`. First the node `b` is cut off, then the leader is lost.
rule_files: [../src/actuator/alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - { series: 'hydracache_cluster_has_leader{instance="a",cluster_name="orders"}', values: 1 1 1 1 0 0 0 }
      - { series: 'hydracache_cluster_has_lease{instance="a",cluster_name="orders"}', values: 1 1 1 1 0 0 0 }
      - { series: 'hydracache_cluster_has_leader{instance="b",cluster_name="orders"}', values: 1 0 0 0 0 0 0 }
      - { series: 'hydracache_cluster_has_lease{instance="b",cluster_name="orders"}', values: 1 0 0 0 0 0 0 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 0m, exp_samples: [] }
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: [{ labels: '{alertname="HydraCacheNoLease",instance="b"}', value: 1 }]
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: '{alertname="HydraCacheNoLeader"}', value: 1 }]
  # The bus of `b` fails for a moment, and later for good.
  - interval: 1m
    input_series:
      - { series: 'hydracache_bus_readable{instance="a",cache="default"}', values: 1 1 1 1 1 1 }
      - { series: 'hydracache_bus_readable{instance="b",cache="default"}', values: 1 0 1 0 0 0 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 2m, exp_samples: [] }
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="HydraCacheBusUnreadable",instance="b"}', value: 1 }]
  # Three writes of `b` are not confirmed.
  - interval: 1m
    input_series:
      - { series: 'hydracache_unconfirmed_writes_total{instance="a",cache="default"}', values: 7x10 }
      - { series: 'hydracache_unconfirmed_writes_total{instance="b",cache="default"}', values: 0 0 3x8 }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: [{ labels: '{alertname="HydraCacheUnconfirmedWrites",instance="b"}', value: 1 }]
      - { expr: ALERTS, eval_time: 9m, exp_samples: [] }
  # `c` is cut off, so `a` and `c` miss each other.
  - interval: 1m
    input_series:
      - { series: 'hydracache_cluster_node_missing{instance="a",missing_node="c"}', values: 1x3 }
      - { series: 'hydracache_cluster_node_missing{instance="c",missing_node="a"}', values: 1x3 }
      - { series: 'hydracache_cluster_spare_voters{instance="a"}', values: 0x3 }
      - { series: 'hydracache_cluster_spare_voters{instance="c"}', values: 0x3 }
      - { series: 'hydracache_cluster_has_lease{instance="a"}', values: 1x3 }
      - { series: 'hydracache_cluster_has_lease{instance="c"}', values: 0x3 }
    promql_expr_test:
      - expr: sum by (alertname, missing_node) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="HydraCacheNodeMissing",missing_node="c"}', value: 1 }]
  # `c` returns. `export_metrics` cannot remove its series, and sets it to 0.
  - interval: 1m
    input_series:
      - { series: 'hydracache_cluster_node_missing{instance="a",missing_node="c"}', values: 1 1 1 0 0 }
      - { series: 'hydracache_cluster_spare_voters{instance="a"}', values: 0 0 0 1 1 }
      - { series: 'hydracache_cluster_has_lease{instance="a"}', values: 1x4 }
    promql_expr_test:
      - expr: count(ALERTS)
        eval_time: 4m
        exp_samples: []
