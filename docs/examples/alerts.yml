# Alert rules for Prometheus, for clusters of heartbeatd and drbdd: see reference/metrics.md. Name the file in rule_files of prometheus.yml.
groups:
  - name: heartbeatd
    rules:
      - alert: ClusterCritical
        expr: heartbeat_problem{severity="CRITICAL"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.subject }} on {{ $labels.node }}; run hb mon on {{ $labels.instance }}"
      - alert: ClusterWarning
        expr: heartbeat_problem{severity="WARNING", kind!="maintenance"} == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.subject }} on {{ $labels.node }}; run hb mon on {{ $labels.instance }}"
      - alert: ClusterInMaintenance
        expr: heartbeat_problem{kind="maintenance"} == 1
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} is still in maintenance mode, so there is no failover"
      - alert: ClusterNotWatched
        expr: up{instance=~".+:(9664|9942)"} == 0 or heartbeat_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: heartbeatd, drbdd or their machine does not answer"
      - alert: ClusterNodeOffline
        expr: ha_cluster_pacemaker_nodes{type="member", status="online"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} receives no heartbeats from node {{ $labels.node }}"
      - alert: ClusterWithoutQuorum
        expr: ha_cluster_corosync_quorate == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no quorum, so failover is blocked; run hb mon there for the reason"
      - alert: ClusterWitnessDown
        expr: heartbeat_witness_up == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach the witness; if a node fails now, there will be no failover"
      - alert: ClusterResourceFailed
        expr: ha_cluster_pacemaker_resources{status="failed"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.resource }} of group {{ $labels.group }} has failed; run hb mon for the reason"
      - alert: ClusterResourceFails
        expr: ha_cluster_pacemaker_fail_count > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.resource }} failed {{ $value }} times on {{ $labels.node }}; fix the cause, then run hb cleanup"
      - alert: ClusterLinkDown
        expr: ha_cluster_corosync_ring_errors > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} links of {{ $labels.instance }} are dead or FAULTY; run hb link to list them"
      - alert: ClusterFencingUnproven
        expr: time() - heartbeat_stonith_proven_timestamp_seconds > 7 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.device }} for {{ $labels.node }} has had no successful call for a week; run hb check --fence on {{ $labels.instance }}"
      - alert: ClusterFilesDiffer
        expr: heartbeat_config_drift == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.file }} differs between {{ $labels.instance }} and {{ $labels.node }}"
  - name: drbdd
    rules:
      - alert: MirrorSuspended
        expr: drbd_resource_suspended == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "I/O on {{ $labels.name }} is suspended on {{ $labels.instance }}; drbdadm status gives the reason"
      - alert: MirrorReplicationLost
        expr: drbd_resource_suspended unless on(instance, name) drbd_connection_state{drbd_connection_state="Connected"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.instance }} is not connected to its peer, so new data has only one copy"
      - alert: MirrorUnreadableBlocks
        expr: drbd_device_unreadable_blocks > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.instance }} has {{ $value }} unreadable blocks that cannot be repaired"
      - alert: MirrorDiskRepaired
        expr: increase(drbd_device_rewritten_blocks_total[1h]) + increase(drbd_device_corrected_blocks_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "bad blocks of {{ $labels.name }} on {{ $labels.instance }} were repaired; replace the disk if this repeats"
      - alert: ScrubFoundChangedData
        expr: drbd_scrub_last_changed_chunks > 0
        labels: {severity: warning}
        annotations:
          summary: "data of {{ $labels.name }} has changed on both disks without a write; see the log of drbdd"
      - alert: ScrubOverdue
        expr: drbd_scrub_overdue == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the scrub of {{ $labels.name }} on {{ $labels.instance }} is overdue; run drbdadm status"
      - alert: MirrorVerifyFoundDifferences
        expr: drbd_device_verify_undecided_bytes > 0
        labels: {severity: warning}
        annotations:
          summary: "verify found {{ $value | humanize1024 }}B of {{ $labels.name }} that differ; choose the good copy"
      - alert: SnapshotStoreProblem
        expr: drbd_snapshot_store_problem == 1
        labels: {severity: warning}
        annotations:
          summary: "the snapshots of {{ $labels.name }} on {{ $labels.instance }} have a problem; run drbdadm snapshots"
      - alert: MirrorSplitBrain
        expr: ha_cluster_drbd_split_brain == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.resource }}: split brain, both copies have changed; run drbdadm split-brain {{ $labels.resource }} for the recovery steps"
      - alert: MirrorOutOfSync
        expr: drbd_peerdevice_outofsync_bytes > 0 and delta(drbd_peerdevice_outofsync_bytes[10m]) >= 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }}: the copies differ in {{ $value | humanize1024 }}B, and no resync is running"
      - alert: MirrorWithoutDisk
        expr: drbd_device_unintentionaldiskless == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.instance }} has no disk"
