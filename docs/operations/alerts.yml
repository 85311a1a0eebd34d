# Prometheus alert rules for Grapevine; see monitoring.md. Each remedy names a page of the manual, or an endpoint such as the
# console, which you must enable in advance; see console.md. The console uses the same thresholds.
#
# Rules on rare events have the form `x > 0 unless x == last_over_time(x[1h] offset 10m)`: the counter has changed within
# 10 minutes. Unlike increase(), this sees a counter that first appears above zero, and ignores instances that have stopped.
# When Prometheus first scrapes an instance, its earlier events count as new. The events of an instance that stops within two
# minutes fire no alert, and are only logged.
groups:
  - name: grapevine-membership
    rules:
      - alert: GrapevineClusterSplit
        # No member sees as many members as Prometheus does. The labels in `by` identify one cluster.
        expr: |
          max by (cluster, namespace, job, application) (sum without (state) (grapevine_members))
            < sum by (cluster, namespace, job, application) (grapevine_join_state{state=~"alone|seeking|joined|isolated"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The instances of {{ or $labels.application $labels.job }} do not form one cluster'
          remedy: Check that all instances have the same cluster name and seeds, and can reach each other's Grapevine port. See docs/operations/discovery.md.

      - alert: GrapevineMemberIsolated
        expr: grapevine_isolated > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} sees no other member'
          remedy: Check its network and seeds. It serves stale state meanwhile, and rejoins by itself. See /actuator/grapevineconsole.

      - alert: GrapevineNoMajority
        # One alert for each absent voter, or one without a name if none is known.
        expr: |
          grapevine_voters_awaited and ignoring (voter) (grapevine_voters_majority == 0)
            or ignoring (voter) (grapevine_voters_majority == 0)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has no majority{{ with $labels.voter }} without {{ . }}{{ end }}, so its locks, scheduled tasks and exact reads wait or fail'
          remedy: The wait ends when the absent voters return or are replaced, or when silent seeds answer. The details `absentVoters` and `advice` of /actuator/health name them. If they have stopped for good, retire them at /actuator/grapevineconsole, or restart one instance with `grapevine.retire-absent-members=true`.

      - alert: GrapevineMemberSuperseded
        expr: grapevine_join_state{state="superseded"} > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'A later process has taken the id or address of {{ $labels.instance }}'
          remedy: Stop one of the two processes, and give each its own id and advertised address. See docs/operations/discovery.md#the-advertised-address.

      - alert: GrapevineMemberNotReady
        expr: grapevine_maps_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has not completed its initial sync'
          remedy: Read the details `silentSeeds` and `filling` of /actuator/health. If its seeds are silent, check DNS and the firewall. If the cluster refuses it, correct its certificate, version or seeds.

      - alert: GrapevineMembersFlapping
        expr: grapevine_flapping > 0 or grapevine_links_flapping > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} repeatedly loses and regains other members'
          remedy: Check the load, memory and network of the members that /actuator/grapevineconsole names, or its own if it names most of them.

      - alert: GrapevineMemberUnhealthy
        expr: grapevine_health_score >= 3 unless grapevine_isolated > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The probes of {{ $labels.instance }} keep failing'
          remedy: Check this instance for CPU throttling, long garbage collections and packet loss. See docs/operations/failures.md.

  - name: grapevine-topics
    rules:
      - alert: GrapevineMessagesLost
        expr: |
          grapevine_messages_total{outcome="lost"} > 0
            unless grapevine_messages_total == last_over_time(grapevine_messages_total{outcome="lost"}[1h] offset 10m)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'Messages of topic {{ $labels.topic }} never reached {{ $labels.instance }}'
          remedy: No member retained them any more. Look for a partition, pause or crash, and raise `retainedBytes` to bridge longer ones. See docs/guide/topics.md#gaps.

      - alert: GrapevineMessagesMissed
        expr: |
          grapevine_messages_total{outcome="missed"} > 0
            unless grapevine_messages_total == last_over_time(grapevine_messages_total{outcome="missed"}[1h] offset 10m)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'A subscriber on {{ $labels.instance }} missed messages of topic {{ $labels.topic }}'
          remedy: Its log names the cause. Use backpressure for a slow subscriber, or fix the handler that keeps failing. See docs/guide/backpressure.md.

      - alert: GrapevineValuesUndecodable
        expr: |
          grapevine_rejected_total{reason="undecodable"} > 0
            unless grapevine_rejected_total == last_over_time(grapevine_rejected_total{reason="undecodable"}[1h] offset 10m)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} received values that it cannot decode'
          remedy: Use compatible types and codecs on all members. The log, or the error of a call, has the details. See docs/operations/troubleshooting.md#log-messages.

      - alert: GrapevineBacklogHigh
        expr: grapevine_backlog_bytes > 16 * 1024 * 1024
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Subscribers on {{ $labels.instance }} are {{ $value | humanize1024 }}B behind'
          remedy: Find the slow or blocked subscriber. Without backpressure it loses messages when the backlog reaches its budget. See docs/guide/backpressure.md#the-backlog.

      - alert: GrapevineEventsFailing
        # Without `unknown`, which is normal while a deploy adds an event type.
        expr: |
          grapevine_events_total{outcome=~"not_sent|unreadable|listener_failed|listener_stuck|lost"} > 0
            unless grapevine_events_total == last_over_time(grapevine_events_total[1h] offset 10m)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'Events of {{ $labels.topic }} ended as {{ $labels.outcome }} on {{ $labels.instance }}'
          remedy: Its log names the event type and the error. Fix the listener, or align the type on all instances. See docs/spring/events.md#cautions.

      - alert: GrapevineCacheEvictionsFailing
        expr: |
          grapevine_caches_total{event="failed"} > 0
            unless grapevine_caches_total == last_over_time(grapevine_caches_total{event="failed"}[1h] offset 10m)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'Evictions of cache {{ $labels.cache }} fail on {{ $labels.instance }}'
          remedy: Its log names the error. If a key cannot be sent, use a record or a key expression. See docs/spring/caches.md#cautions.

      - alert: GrapevineCacheClearedOften
        expr: increase(grapevine_caches_total{event="cleared"}[15m]) > 10
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Cache {{ $labels.cache }} is cleared often on {{ $labels.instance }}'
          remedy: Each clear reloads the cache. Look for lost messages and members that die, or evict keys instead of all entries. See docs/spring/caches.md#guarantees.

  - name: grapevine-calls
    rules:
      - alert: GrapevineRequestsFailing
        expr: |
          sum without (outcome) (rate(grapevine_requests_seconds_count{outcome=~"no_responder|remote_failure|unknown"}[5m]))
            / sum without (outcome) (rate(grapevine_requests_seconds_count[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value | humanizePercentage }} of the requests of {{ $labels.instance }}
            to {{ or $labels.exported_service $labels.service }} fail
          remedy: For `no_responder` start a responder, for `remote_failure` read its log, and for `unknown` check its latency. See docs/guide/requests.md#errors.

      - alert: GrapevineJobsGivenUp
        expr: |
          grapevine_jobs_dead_letters_total > 0
            unless grapevine_jobs_dead_letters_total == last_over_time(grapevine_jobs_dead_letters_total[1h] offset 10m)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} gave up jobs of queue {{ $labels.queue }}'
          remedy: Read the errors at /actuator/grapevineconsole, fix the cause, and press "Retry all". Jobs of `send` are not stored, and only logged.

      - alert: GrapevineQueueStalled
        expr: grapevine_jobs_backlog > 0 unless sum without (outcome) (rate(grapevine_jobs_seconds_count[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'No job that {{ $labels.instance }} sent to queue {{ $labels.queue }} has ended for 15 minutes'
          remedy: Start or unblock a worker. Do not restart the sender, because its jobs end with it. See docs/guide/queues.md#send.

      - alert: GrapevineQueueNearlyFull
        # Three quarters of the default limit.
        expr: grapevine_jobs_backlog_bytes > 48 * 1024 * 1024
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} holds {{ $value | humanize1024 }}B of jobs for queue {{ $labels.queue }}'
          remedy: Add workers or raise their concurrency. At the limit of the backlog, `send` fails. See docs/reference/queues.md#differences-of-send.

  # Every member reports the enqueued jobs of the whole cluster. The labels in `by` identify one queue of one cluster.
  - name: grapevine-stored-jobs
    rules:
      - alert: GrapevineJobsOverdue
        # A job that is running is not overdue, however long it takes.
        expr: |
          max by (cluster, namespace, job, application, queue) (grapevine_jobs_oldest_age_seconds
            unless grapevine_jobs_running >= ignoring (state) grapevine_jobs_stored{state="waiting"}) > 15 * 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A job in queue {{ $labels.queue }} of {{ or $labels.application $labels.job }} has been due for {{ $value | humanizeDuration }}'
          remedy: /actuator/grapevineconsole shows the workers and their running jobs. Start or unblock a worker, or raise the concurrency. The jobs are stored meanwhile.

      - alert: GrapevineScheduleOverdue
        expr: time() - min by (cluster, namespace, job, application, task) (grapevine_schedule_next_seconds) > 15 * 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The scheduled task {{ $labels.task }} of {{ or $labels.application $labels.job }} has been due for {{ $value | humanizeDuration }}'
          remedy: /actuator/grapevineconsole shows whether a run hangs or the majority is lost. If the run was too late to start, press "Run now".

      - alert: GrapevineScheduleInterrupted
        expr: max by (cluster, namespace, job, application, task) (grapevine_schedule_interrupted) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The last run of the scheduled task {{ $labels.task }} of {{ or $labels.application $labels.job }} was interrupted'
          remedy: Check what it left undone, then press "Run now" at /actuator/grapevineconsole. If it is idempotent, set or raise `maxRepeats`.

      - alert: GrapevineScheduleFailing
        # Runs have failed and none has succeeded since. The counters also cover instances that lack the gauge.
        expr: |
          max by (cluster, namespace, job, application, task) (grapevine_schedule_failures) > 0
            or (sum by (cluster, namespace, job, application, task) (increase(grapevine_schedule_runs_total{outcome="failed"}[10m])) > 0
              unless sum by (cluster, namespace, job, application, task) (increase(grapevine_schedule_runs_total{outcome="succeeded"}[10m])) > 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The scheduled task {{ $labels.task }} of {{ or $labels.application $labels.job }} has failed, and has not succeeded for 15 minutes'
          remedy: Read the error at /actuator/grapevineconsole. Fix the cause, then press "Run now".

      - alert: GrapevineJobsFailing
        # Relative to the successes, because a busy queue always has a few jobs in their backoff.
        expr: |
          max by (cluster, namespace, job, application, queue) (max_over_time(grapevine_jobs_stored{state="retrying"}[2m]))
            > sum by (cluster, namespace, job, application, queue) (increase(grapevine_jobs_seconds_count{outcome="success"}[15m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} jobs in queue {{ $labels.queue }} of {{ or $labels.application $labels.job }} are being retried'
          remedy: Read the errors of the retrying jobs at /actuator/grapevineconsole. Fix the cause before the attempts are used up, which takes about a day by default.

      - alert: GrapevineDeadJobsStored
        expr: max by (cluster, namespace, job, application, queue) (grapevine_jobs_stored{state="dead"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Queue {{ $labels.queue }} of {{ or $labels.application $labels.job }} holds {{ $value }} dead letters'
          remedy: Read their errors at /actuator/grapevineconsole, then retry or drop them there. They are deleted after 14 days by default.

      - alert: GrapevineQueueNearCapacity
        # With a heap of 512 MiB, all jobs may take 128 MiB. The default capacity is 256 MiB.
        expr: max by (cluster, namespace, job, application, queue) (grapevine_jobs_stored_bytes) > 0.75 * 128 * 1024 * 1024
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Queue {{ $labels.queue }} of {{ or $labels.application $labels.job }} holds {{ $value | humanize1024 }}B of jobs'
          remedy: Add workers, or drop dead letters at /actuator/grapevineconsole. At the capacity, `enqueue` fails.

  - name: grapevine-state
    rules:
      - alert: GrapevineMapsDiverged
        expr: grapevine_maps_diverged > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'Maps on {{ $labels.instance }} differ from a peer that has applied the same writes'
          remedy: Rewrite the key that its log names, or restart the instance. See /actuator/grapevineconsole.

      - alert: GrapevineReplicationBehind
        expr: grapevine_maps_difference_age_seconds > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} or one of its peers has lacked a write for {{ $value | humanizeDuration }}'
          remedy: /actuator/grapevineconsole names the store and the peer. Look for a bad link, rejected input and an overloaded member.

      - alert: GrapevineStateNearBudget
        expr: grapevine_state_bytes > 0.8 * grapevine_state_budget_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The replicated state on {{ $labels.instance }} exceeds 80 % of its budget'
          remedy: /actuator/grapevineconsole lists the stores by size. Drop a store or dead letters there, or raise the heap of all instances.

      - alert: GrapevineStateFull
        expr: grapevine_state_bytes > 0.97 * grapevine_state_budget_bytes
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} refuses, or is about to refuse, writes that grow the replicated state'
          remedy: Drop a store or dead letters at /actuator/grapevineconsole. A restart does not help, because every instance holds the whole state.

      - alert: GrapevineSessionsUnavailable
        expr: increase(grapevine_sessions_events_total{event=~"unavailable|full"}[2m]) > 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} keeps answering 503 to requests with a session ({{ $labels.event }})'
          remedy: Read the detail `sessions` of /actuator/health. Without a majority, follow the detail `advice`. If full, raise `grapevine.sessions.max-size`.

      - alert: GrapevineStorageFailed
        expr: grapevine_storage_failed > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} cannot write to its storage'
          remedy: Free or repair the disk. Do not restart the instance, which runs from memory and retries. See docs/reference/storage.md#failures.

      - alert: GrapevineStorageDamaged
        expr: grapevine_storage_damaged_files > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} found damaged or missing files at startup'
          remedy: Check the disk, then delete the `.damaged` files that /actuator/grapevineconsole names. Its peers supply what it could not load.

      - alert: GrapevineStorageSlow
        expr: grapevine_storage_queued_bytes > 12 * 1024 * 1024
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.instance }} limits the write rate'
          remedy: Use a faster disk, or write less. Writers wait when 16 MiB are queued. See docs/reference/storage.md#writes.

      - alert: GrapevineStorageSpaceLow
        # Spring Boot measures the volumes in management.metrics.system.diskspace.paths.
        expr: min without (path) (disk_free_bytes) < grapevine_storage_disk_bytes / 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} may lack the disk space for its next snapshot'
          remedy: Enlarge the volume. A new snapshot is written before an old one is deleted. See docs/reference/storage.md#disk-space.

  - name: grapevine-links
    rules:
      # A link at its limit alternates between states, so these two rules ask for more than a third of the last 5 minutes.
      - alert: GrapevineLinkUnhealthy
        # One alert per peer. An instance whose links are mostly unhealthy is the likely cause, and accuses nobody.
        expr: |
          count by (cluster, namespace, job, application, peer, address) (
            count_over_time((
              group without (state) (grapevine_links_unhealthy)
                unless ignoring (peer, address)
              sum without (state) (grapevine_links_state{state="healthy"}) < sum without (state) (grapevine_links_state) / 2
            )[5m:10s]) > 10)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The link to {{ $labels.peer }} at {{ $labels.address }} is unhealthy for {{ $value }} of the instances'
          remedy: Check that peer's bandwidth, packet loss, firewall and CPU. /actuator/grapevineconsole shows each link's state, round trip and backlog.

      - alert: GrapevineMostLinksUnhealthy
        expr: |
          count_over_time((
            sum without (state) (grapevine_links_state{state="healthy"}) < sum without (state) (grapevine_links_state) / 2
          )[5m:10s]) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Most links of {{ $labels.instance }} are unhealthy'
          remedy: Check this instance's bandwidth, packet loss, firewall and CPU. If all instances report it, check the network between them. See docs/operations/troubleshooting.md#slow-and-broken-links.

      - alert: GrapevineInputRejected
        # Only the reasons that persist until someone acts.
        expr: |
          rate(grapevine_rejected_total{reason=~"wrong_version|not_trusted|oversized_frame|oversized_message|other_order|merge_failed|too_many_members|too_many_streams|context_overflow|misbehaved"}[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} keeps rejecting input as {{ $labels.reason }}'
          remedy: Look up the reason in docs/operations/troubleshooting.md#rejection-reasons, and align the certificates, limits or types of the members.

      - alert: GrapevineCertificateExpiresSoon
        expr: grapevine_tls_certificate_days < 14 >= 3
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The certificate of {{ $labels.instance }} expires in {{ $value }} days'
          remedy: Renew it. If the files are new already, set `reload-on-update` on the SSL bundle or restart the instance. See docs/operations/security.md#renewal.

      - alert: GrapevineCertificateExpiring
        expr: grapevine_tls_certificate_days < 3
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: 'The certificate of {{ $labels.instance }} expires within 3 days, or has expired'
          remedy: Renew it now. Peers refuse an expired certificate. See docs/operations/security.md#renewal.
