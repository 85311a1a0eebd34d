# For `promtool test rules`. Each test lists all alerts that have fired, so every other series shows that a rule is quiet.
rule_files: [../../../../../../docs/operations/alerts.yml]
evaluation_interval: 1m
tests:
  - name: Gauges fire when a fault lasts, but not when it is brief or below the threshold
    interval: 1m
    input_series:
      - {series: 'grapevine_isolated{instance="lasting"}', values: 1x20}
      - {series: 'grapevine_isolated{instance="brief"}', values: 1x1 0x18}
      - {series: 'grapevine_join_state{instance="lasting", state="superseded"}', values: 1x20}
      - {series: 'grapevine_join_state{instance="brief", state="superseded"}', values: 1x1 0x18}
      - {series: 'grapevine_maps_ready{instance="lasting"}', values: 0x20}
      - {series: 'grapevine_maps_ready{instance="brief"}', values: 0x3 1x16}
      - {series: 'grapevine_flapping{instance="lasting"}', values: 1x20}
      - {series: 'grapevine_flapping{instance="brief"}', values: 1x6 0x13}
      - {series: 'grapevine_links_flapping{instance="links"}', values: 1x20}
      - {series: 'grapevine_health_score{instance="slow"}', values: 3x20}
      - {series: 'grapevine_health_score{instance="brief"}', values: 3x3 2x16}
      - {series: 'grapevine_backlog_bytes{instance="lasting"}', values: 17825792x20}
      - {series: 'grapevine_backlog_bytes{instance="brief"}', values: 17825792x8 15728640x11}
      - {series: 'grapevine_jobs_backlog_bytes{instance="lasting", queue="other"}', values: 51380224x20}
      - {series: 'grapevine_jobs_backlog_bytes{instance="brief", queue="other"}', values: 51380224x3 33554432x16}
      - {series: 'grapevine_maps_diverged{instance="lasting"}', values: 1x20}
      - {series: 'grapevine_maps_diverged{instance="brief"}', values: 1x3 0x16}
      - {series: 'grapevine_maps_difference_age_seconds{instance="lasting"}', values: 61x20}
      - {series: 'grapevine_maps_difference_age_seconds{instance="brief"}', values: 61x3 59x16}
      - {series: 'grapevine_state_bytes{instance="lasting"}', values: 98x20}
      - {series: 'grapevine_state_budget_bytes{instance="lasting"}', values: 100x20}
      - {series: 'grapevine_state_bytes{instance="growing"}', values: 81x20}
      - {series: 'grapevine_state_budget_bytes{instance="growing"}', values: 100x20}
      - {series: 'grapevine_state_bytes{instance="brief"}', values: 98x1 79x18}
      - {series: 'grapevine_state_budget_bytes{instance="brief"}', values: 100x20}
      - {series: 'grapevine_storage_failed{instance="lasting"}', values: 1x20}
      - {series: 'grapevine_storage_failed{instance="brief"}', values: 1x1 0x18}
      - {series: 'grapevine_storage_queued_bytes{instance="lasting"}', values: 16777216x20}
      - {series: 'grapevine_storage_queued_bytes{instance="brief"}', values: 16777216x1 11534336x18}
      - {series: 'grapevine_storage_damaged_files{instance="lasting"}', values: 1x20}
      - {series: 'grapevine_storage_damaged_files{instance="brief"}', values: 0x20}
    promql_expr_test:
      - expr: &fired group by (alertname, job, namespace, instance) (max_over_time(ALERTS{alertstate="firing"}[1d]))
        eval_time: 20m
        exp_samples:
          - {value: 1, labels: '{alertname="GrapevineMemberIsolated", instance="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineMemberSuperseded", instance="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineMemberNotReady", instance="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineMembersFlapping", instance="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineMemberUnhealthy", instance="slow"}'}
          - {value: 1, labels: '{alertname="GrapevineBacklogHigh", instance="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineQueueNearlyFull", instance="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineMapsDiverged", instance="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineReplicationBehind", instance="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineStateNearBudget", instance="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineStateNearBudget", instance="growing"}'}
          - {value: 1, labels: '{alertname="GrapevineStateFull", instance="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineStorageFailed", instance="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineStorageSlow", instance="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineStorageDamaged", instance="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineMembersFlapping", instance="links"}'}

  - name: A missing majority names each absent voter, also fires without one, but not if it is brief
    interval: 1m
    input_series:
      - {series: 'grapevine_voters_majority{instance="outvoted"}', values: 0x10}
      - {series: 'grapevine_voters_awaited{instance="outvoted", voter="b"}', values: 1x10}
      - {series: 'grapevine_voters_awaited{instance="outvoted", voter="c"}', values: 1x10}
      - {series: 'grapevine_voters_majority{instance="unfounded"}', values: 0x10}
      - {series: 'grapevine_voters_majority{instance="brief"}', values: 0x1 1x8}
      - {series: 'grapevine_voters_awaited{instance="brief", voter="b"}', values: 1x1 stale}
    promql_expr_test:
      - expr: group by (alertname, instance, voter) (max_over_time(ALERTS{alertstate="firing"}[1d]))
        eval_time: 10m
        exp_samples:
          - {value: 1, labels: '{alertname="GrapevineNoMajority", instance="outvoted", voter="b"}'}
          - {value: 1, labels: '{alertname="GrapevineNoMajority", instance="outvoted", voter="c"}'}
          - {value: 1, labels: '{alertname="GrapevineNoMajority", instance="unfounded"}'}

  - name: A bad link names its peer, also if its state alternates, but not if it is brief or the fault is local
    interval: 1m
    input_series:
      - {series: 'grapevine_links_state{job="slow", instance="a", state="healthy"}', values: 1x12}
      - {series: 'grapevine_links_state{job="slow", instance="a", state="lagging"}', values: 1x12}
      - {series: 'grapevine_links_unhealthy{job="slow", instance="a", peer="c", address="c:7946", state="lagging"}', values: 1x12}
      - {series: 'grapevine_links_unhealthy{job="slow", instance="b", peer="c", address="c:7946", state="relayed"}', values: 1x12}
      - {series: 'grapevine_links_state{job="slow", instance="c", state="healthy"}', values: 0x12}
      - {series: 'grapevine_links_state{job="slow", instance="c", state="lagging"}', values: 2x12}
      - {series: 'grapevine_links_unhealthy{job="slow", instance="c", peer="a", address="a:7946", state="lagging"}', values: 1x12}
      - {series: 'grapevine_links_unhealthy{job="slow", instance="c", peer="b", address="b:7946", state="lagging"}', values: 1x12}
      - {series: 'grapevine_links_unhealthy{job="alternating", instance="a", peer="b", address="b:7946", state="lagging"}', values: 1 stale _ _ 1 stale _ _ 1 stale _ _ 1}
      - {series: 'grapevine_links_unhealthy{job="alternating", instance="a", peer="b", address="b:7946", state="stalled"}', values: _ _ 1 stale _ _ 1 stale _ _ 1 stale}
      - {series: 'grapevine_links_unhealthy{job="brief", instance="a", peer="b", address="b:7946", state="stalled"}', values: 1x2 stale}
      - {series: 'grapevine_links_state{job="brief", instance="b", state="healthy"}', values: 0x2 2x9}
      - {series: 'grapevine_links_state{job="brief", instance="b", state="lagging"}', values: 2x2 0x9}
      - {series: 'grapevine_links_state{job="alone", instance="a", state="healthy"}', values: 0x12}
      - {series: 'grapevine_links_state{job="alone", instance="a", state="lagging"}', values: 0x12}
    promql_expr_test:
      - expr: group by (alertname, job, instance, peer) (max_over_time(ALERTS{alertstate="firing"}[1d]))
        eval_time: 12m
        exp_samples:
          - {value: 1, labels: '{alertname="GrapevineLinkUnhealthy", job="slow", peer="c"}'}
          - {value: 1, labels: '{alertname="GrapevineMostLinksUnhealthy", job="slow", instance="c"}'}
          - {value: 1, labels: '{alertname="GrapevineLinkUnhealthy", job="alternating", peer="b"}'}

  - name: Each cluster is compared with its own instances
    interval: 1m
    input_series:
      - {series: 'grapevine_members{instance="a", job="shop", namespace="split", state="alive"}', values: 1x10}
      - {series: 'grapevine_join_state{instance="a", job="shop", namespace="split", state="alone"}', values: 1x10}
      - {series: 'grapevine_members{instance="b", job="shop", namespace="split", state="alive"}', values: 1x10}
      - {series: 'grapevine_join_state{instance="b", job="shop", namespace="split", state="alone"}', values: 1x10}
      - {series: 'grapevine_members{instance="a", job="shop", namespace="suspecting", state="alive"}', values: 1x10}
      - {series: 'grapevine_members{instance="a", job="shop", namespace="suspecting", state="suspect"}', values: 1x10}
      - {series: 'grapevine_join_state{instance="a", job="shop", namespace="suspecting", state="joined"}', values: 1x10}
      - {series: 'grapevine_members{instance="b", job="shop", namespace="suspecting", state="alive"}', values: 1x10}
      - {series: 'grapevine_members{instance="b", job="shop", namespace="suspecting", state="suspect"}', values: 1x10}
      - {series: 'grapevine_join_state{instance="b", job="shop", namespace="suspecting", state="joined"}', values: 1x10}
      - {series: 'grapevine_members{instance="a", job="shop", namespace="leaving", state="alive"}', values: 1x10}
      - {series: 'grapevine_join_state{instance="a", job="shop", namespace="leaving", state="alone"}', values: 1x10}
      - {series: 'grapevine_members{instance="b", job="shop", namespace="leaving", state="alive"}', values: 1x10}
      - {series: 'grapevine_join_state{instance="b", job="shop", namespace="leaving", state="left"}', values: 1x10}
      - {series: 'grapevine_members{instance="a", job="shop", namespace="starting", state="alive"}', values: 1x3 2x6}
      - {series: 'grapevine_join_state{instance="a", job="shop", namespace="starting", state="joined"}', values: 1x10}
      - {series: 'grapevine_members{instance="b", job="shop", namespace="starting", state="alive"}', values: 1x3 2x6}
      - {series: 'grapevine_join_state{instance="b", job="shop", namespace="starting", state="joined"}', values: 1x10}
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
        exp_samples:
          - {value: 1, labels: '{alertname="GrapevineClusterSplit", job="shop", namespace="split"}'}

  - name: A rare event fires whether its counter rises or appears above zero, but not for an instance that stops
    interval: 1m
    input_series:
      - {series: 'grapevine_messages_total{instance="rises", topic="other", outcome="lost"}', values: 0x4 1x10}
      - {series: 'grapevine_messages_total{instance="appears", topic="other", outcome="lost"}', values: _x5 7x10}
      - {series: 'grapevine_messages_total{instance="none", topic="other", outcome="lost"}', values: 0x15}
      - {series: 'grapevine_messages_total{instance="stops", topic="other", outcome="lost"}', values: 0x4 3 stale}
      - {series: 'grapevine_messages_total{instance="none", topic="other", outcome="delivered"}', values: 0+9x15}
      - {series: 'grapevine_messages_total{instance="appears", topic="other", outcome="missed"}', values: _x5 7x10}
      - {series: 'grapevine_messages_total{instance="none", topic="other", outcome="missed"}', values: 0x15}
      - {series: 'grapevine_rejected_total{instance="rises", reason="undecodable"}', values: 0x4 1x10}
      - {series: 'grapevine_rejected_total{instance="none", reason="undecodable"}', values: 0x15}
      - {series: 'grapevine_events_total{instance="rises", topic="spring.events", outcome="unreadable"}', values: 0x4 1x10}
      - {series: 'grapevine_events_total{instance="deploying", topic="spring.events", outcome="unknown"}', values: 0+1x15}
      - {series: 'grapevine_events_total{instance="restarts", topic="spring.events", outcome="lost"}', values: 0x4 3 0x9}
      - {series: 'grapevine_caches_total{instance="rises", cache="prices", event="failed"}', values: 0x4 1x10}
      - {series: 'grapevine_caches_total{instance="none", cache="prices", event="sent"}', values: 0+9x15}
      - {series: 'grapevine_jobs_dead_letters_total{instance="appears", queue="other"}', values: _x5 1x10}
      - {series: 'grapevine_jobs_dead_letters_total{instance="none", queue="other"}', values: 0x15}
    promql_expr_test:
      - expr: *fired
        eval_time: 15m
        exp_samples:
          - {value: 1, labels: '{alertname="GrapevineMessagesLost", instance="rises"}'}
          - {value: 1, labels: '{alertname="GrapevineMessagesLost", instance="appears"}'}
          - {value: 1, labels: '{alertname="GrapevineMessagesMissed", instance="appears"}'}
          - {value: 1, labels: '{alertname="GrapevineValuesUndecodable", instance="rises"}'}
          - {value: 1, labels: '{alertname="GrapevineEventsFailing", instance="rises"}'}
          - {value: 1, labels: '{alertname="GrapevineCacheEvictionsFailing", instance="rises"}'}
          - {value: 1, labels: '{alertname="GrapevineJobsGivenUp", instance="appears"}'}

  - name: An old event has resolved, also after failed scrapes, whereas a new one after a restart fires
    interval: 1m
    input_series:
      - {series: 'grapevine_messages_total{instance="unscraped", topic="other", outcome="lost"}', values: 5x14 stale _x14 5x10}
      - {series: 'grapevine_messages_total{instance="unscraped", topic="other", outcome="missed"}', values: 5x14 stale _x14 5x10}
      - {series: 'grapevine_rejected_total{instance="unscraped", reason="undecodable"}', values: 5x14 stale _x14 5x10}
      - {series: 'grapevine_events_total{instance="unscraped", topic="spring.events", outcome="lost"}', values: 5x14 stale _x14 5x10}
      - {series: 'grapevine_caches_total{instance="unscraped", cache="prices", event="failed"}', values: 5x14 stale _x14 5x10}
      - {series: 'grapevine_jobs_dead_letters_total{instance="unscraped", queue="other"}', values: 5x14 stale _x14 5x10}
      - {series: 'grapevine_messages_total{instance="restarted", topic="other", outcome="lost"}', values: 5x29 2x10}
    promql_expr_test:
      - expr: group by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {value: 1, labels: '{alertname="GrapevineMessagesLost", instance="restarted"}'}

  - name: Rates fire when they last
    interval: 1m
    input_series:
      - {series: 'grapevine_requests_seconds_count{instance="failing", service="other", outcome="success"}', values: 0+90x35}
      - {series: 'grapevine_requests_seconds_count{instance="rarely", service="other", outcome="success"}', values: 0+90x35}
      - {series: 'grapevine_requests_seconds_count{instance="once", service="other", outcome="success"}', values: 0+90x35}
      - {series: 'grapevine_requests_seconds_count{instance="failing", service="other", outcome="no_responder"}', values: 0+10x35}
      - {series: 'grapevine_requests_seconds_count{instance="rarely", service="other", outcome="remote_failure"}', values: 0+4x35}
      - {series: 'grapevine_requests_seconds_count{instance="rarely", service="other", outcome="cancelled"}', values: 0+50x35}
      - {series: 'grapevine_requests_seconds_count{instance="once", service="other", outcome="unknown"}', values: 0x5 500x29}
      - {series: 'grapevine_caches_total{instance="failing", cache="prices", event="cleared"}', values: 0+1x35}
      - {series: 'grapevine_caches_total{instance="once", cache="prices", event="cleared"}', values: 0+1x8 8x26}
      - {series: 'grapevine_rejected_total{instance="failing", reason="not_trusted"}', values: 0+1x35}
      - {series: 'grapevine_rejected_total{instance="once", reason="not_trusted"}', values: 0x5 50x29}
      - {series: 'grapevine_rejected_total{instance="harmless", reason="duplicate_link"}', values: 0+1x35}
      - {series: 'grapevine_jobs_backlog{instance="failing", queue="other"}', values: 4x35}
      - {series: 'grapevine_jobs_seconds_count{instance="failing", queue="other", outcome="success"}', values: 9x35}
      - {series: 'grapevine_jobs_backlog{instance="busy", queue="other"}', values: 400x35}
      - {series: 'grapevine_jobs_seconds_count{instance="busy", queue="other", outcome="success"}', values: 0+1x35}
      - {series: 'grapevine_jobs_backlog{instance="idle", queue="other"}', values: 0x35}
    promql_expr_test:
      - expr: *fired
        eval_time: 35m
        exp_samples:
          - {value: 1, labels: '{alertname="GrapevineRequestsFailing", instance="failing"}'}
          - {value: 1, labels: '{alertname="GrapevineCacheClearedOften", instance="failing"}'}
          - {value: 1, labels: '{alertname="GrapevineInputRejected", instance="failing"}'}
          - {value: 1, labels: '{alertname="GrapevineQueueStalled", instance="failing"}'}

  - name: Stored jobs fire once per queue and cluster, although every member reports them
    interval: 1m
    input_series:
      - {series: 'grapevine_jobs_oldest_age_seconds{instance="a", namespace="lasting", queue="other"}', values: 0+60x35}
      - {series: 'grapevine_jobs_oldest_age_seconds{instance="b", namespace="lasting", queue="other"}', values: 0+60x35}
      - {series: 'grapevine_jobs_running{instance="a", namespace="lasting", queue="other"}', values: 1x35}
      - {series: 'grapevine_jobs_stored{instance="a", namespace="lasting", queue="other", state="waiting"}', values: 2x35}
      - {series: 'grapevine_jobs_oldest_age_seconds{instance="a", namespace="long-job", queue="other"}', values: 0+60x35}
      - {series: 'grapevine_jobs_running{instance="a", namespace="long-job", queue="other"}', values: 1x35}
      - {series: 'grapevine_jobs_stored{instance="a", namespace="long-job", queue="other", state="waiting"}', values: 1x35}
      - {series: 'grapevine_jobs_oldest_age_seconds{instance="a", namespace="brief", queue="other"}', values: 0+60x18 0x16}
      - {series: 'grapevine_jobs_stored{instance="a", namespace="lasting", queue="other", state="retrying"}', values: 5x9 0 5x9 0 5x14}
      - {series: 'grapevine_jobs_seconds_count{instance="a", namespace="lasting", queue="other", outcome="success"}', values: 9x35}
      - {series: 'grapevine_jobs_stored{instance="a", namespace="brief", queue="other", state="retrying"}', values: 5x10 0x24}
      - {series: 'grapevine_jobs_seconds_count{instance="a", namespace="brief", queue="other", outcome="success"}', values: 9x35}
      - {series: 'grapevine_jobs_stored{instance="a", namespace="busy", queue="other", state="retrying"}', values: 20x35}
      - {series: 'grapevine_jobs_stored{instance="b", namespace="busy", queue="other", state="retrying"}', values: 20x35}
      - {series: 'grapevine_jobs_seconds_count{instance="a", namespace="busy", queue="other", outcome="success"}', values: 0x35}
      - {series: 'grapevine_jobs_seconds_count{instance="b", namespace="busy", queue="other", outcome="success"}', values: 0+30x35}
      - {series: 'grapevine_jobs_stored{instance="a", namespace="lasting", queue="other", state="dead"}', values: 1x35}
      - {series: 'grapevine_jobs_stored{instance="a", namespace="brief", queue="other", state="dead"}', values: 1x10 0x24}
      - {series: 'grapevine_jobs_stored{instance="a", namespace="busy", queue="other", state="delayed"}', values: 900x35}
      - {series: 'grapevine_jobs_stored_bytes{instance="a", namespace="lasting", queue="other"}', values: 104857600x35}
      - {series: 'grapevine_jobs_stored_bytes{instance="a", namespace="busy", queue="other"}', values: 62914560x35}
      - {series: 'grapevine_jobs_stored_bytes{instance="b", namespace="busy", queue="other"}', values: 62914560x35}
      - {series: 'grapevine_schedule_next_seconds{instance="a", namespace="lasting", task="report"}', values: 60x35}
      - {series: 'grapevine_schedule_next_seconds{instance="a", namespace="busy", task="report"}', values: 0+60x35}
      - {series: 'grapevine_schedule_interrupted{instance="a", namespace="lasting", task="report"}', values: _x10 1x25}
      - {series: 'grapevine_schedule_interrupted{instance="a", namespace="busy", task="report"}', values: 0x10 1 0x23}
    promql_expr_test:
      - expr: *fired
        eval_time: 35m
        exp_samples:
          - {value: 1, labels: '{alertname="GrapevineJobsOverdue", namespace="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineScheduleOverdue", namespace="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineScheduleInterrupted", namespace="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineJobsFailing", namespace="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineDeadJobsStored", namespace="lasting"}'}
          - {value: 1, labels: '{alertname="GrapevineQueueNearCapacity", namespace="lasting"}'}

  - name: Tasks and sessions fire when they keep failing
    interval: 1m
    input_series:
      - {series: 'grapevine_schedule_runs_total{instance="a", namespace="always", task="report", outcome="failed"}', values: 0+1x40}
      - {series: 'grapevine_schedule_runs_total{instance="a", namespace="always", task="report", outcome="succeeded"}', values: 0x40}
      - {series: 'grapevine_schedule_runs_total{instance="a", namespace="shared", task="report", outcome="failed"}', values: 0+1x40}
      - {series: 'grapevine_schedule_runs_total{instance="b", namespace="shared", task="report", outcome="succeeded"}', values: 0+1x40}
      - {series: 'grapevine_schedule_runs_total{instance="a", namespace="once", task="report", outcome="failed"}', values: 0x5 1x34}
      - {series: 'grapevine_schedule_failures{instance="a", namespace="daily", task="report"}', values: 0x10 1x29}
      - {series: 'grapevine_schedule_failures{instance="a", namespace="recovered", task="report"}', values: 0x10 1x10 0x18}
      - {series: 'grapevine_sessions_events_total{instance="minority", event="unavailable"}', values: 0+5x40}
      - {series: 'grapevine_sessions_events_total{instance="full", event="full"}', values: 0+1x40}
      - {series: 'grapevine_sessions_events_total{instance="brief", event="unavailable"}', values: 0x10 30x29}
      - {series: 'grapevine_sessions_events_total{instance="evicting", event="evicted"}', values: 0+5x40}
    promql_expr_test:
      - expr: *fired
        eval_time: 40m
        exp_samples:
          - {value: 1, labels: '{alertname="GrapevineScheduleFailing", namespace="always"}'}
          - {value: 1, labels: '{alertname="GrapevineScheduleFailing", namespace="daily"}'}
          - {value: 1, labels: '{alertname="GrapevineSessionsUnavailable", instance="minority"}'}
          - {value: 1, labels: '{alertname="GrapevineSessionsUnavailable", instance="full"}'}

  - name: Disk space and certificates fire before they run out
    interval: 1m
    input_series:
      - {series: 'grapevine_storage_disk_bytes{instance="full"}', values: 1000x20}
      - {series: 'grapevine_storage_disk_bytes{instance="roomy"}', values: 1000x20}
      - {series: 'disk_free_bytes{instance="full"}', values: 499x20}
      - {series: 'disk_free_bytes{instance="roomy"}', values: 501x20}
      - {series: 'disk_free_bytes{instance="stateless"}', values: 1x20}
      - {series: 'grapevine_tls_certificate_days{instance="valid"}', values: 14x20}
      - {series: 'grapevine_tls_certificate_days{instance="soon"}', values: 3x20}
      - {series: 'grapevine_tls_certificate_days{instance="now"}', values: 2x20}
      - {series: 'grapevine_tls_certificate_days{instance="expired"}', values: -1x20}
    promql_expr_test:
      - expr: *fired
        eval_time: 20m
        exp_samples:
          - {value: 1, labels: '{alertname="GrapevineStorageSpaceLow", instance="full"}'}
          - {value: 1, labels: '{alertname="GrapevineCertificateExpiresSoon", instance="soon"}'}
          - {value: 1, labels: '{alertname="GrapevineCertificateExpiring", instance="now"}'}
          - {value: 1, labels: '{alertname="GrapevineCertificateExpiring", instance="expired"}'}

  - name: The summary names the service also where Kubernetes has taken its label
    interval: 1m
    input_series:
      - {series: 'grapevine_requests_seconds_count{instance="a", exported_service="prices", outcome="unknown"}', values: 0+1x15}
    alert_rule_test:
      - alertname: GrapevineRequestsFailing
        eval_time: 15m
        exp_alerts:
          - exp_labels: {instance: a, exported_service: prices, severity: warning}
            exp_annotations:
              summary: 100% of the requests of a to prices fail
              remedy: For `no_responder` start a responder, for `remote_failure` read its log, and for `unknown` check its latency. See docs/guide/requests.md#errors.
