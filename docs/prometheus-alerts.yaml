# Example alert rules for Prometheus. docs/operating.md explains what to do about each.
groups:
  - name: raftplay
    rules:
      - alert: RaftplayRegionWithoutLeader
        expr: max by (job) (raftplay_regions_without_leader) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} regions have no leader, so their keys cannot be written: run `raftplay ctl status`."
      - alert: RaftplayMemberDown
        expr: max by (job) (raftplay_members_down) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} stores are down, so their regions lack a replica: start them again, or replace them."
      - alert: RaftplayReplicaBehind
        expr: sum by (job) (raftplay_replicas_behind) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} replicas lack committed data, so stop no other store: `raftplay ctl status` says what is left."
      - alert: RaftplayStoreNotScraped
        expr: up{job="raftplay"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus: check whether its store runs."
      - alert: RaftplayWritesRefused
        expr: max by (job) (raftplay_refuses_writes) == 1
        labels: {severity: critical}
        annotations:
          summary: "Some regions refuse puts, because their disks are full: free some space or inodes, or delete keys."
      - alert: RaftplayDiskNearlyFull
        expr: raftplay_disk_nearly_full == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The disk of S{{ $labels.store }} is nearly full: free some space or inodes, or add a store and balance."
      - alert: RaftplayStoreUnreached
        expr: raftplay_stores_unreached > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "S{{ $labels.store }} cannot send to {{ $value }} other stores: `raftplay ctl status` says whether they are down or cut off."
      - alert: RaftplayDiskSlow
        expr: raftplay_disk_slow == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The disk of S{{ $labels.store }} is slow: all writes of its regions may wait for it."
      # If your certificates are renewed automatically, choose less time than they have left then.
      - alert: RaftplayCertificateExpires
        expr: raftplay_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate in {{ $labels.file }} on {{ $labels.instance }} expires within 7 days: renew it."
      - alert: RaftplayCertificateInvalid
        expr: increase(raftplay_certificate_reload_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The new content of {{ $labels.file }} on {{ $labels.instance }} is invalid: the log gives the reason."
      - alert: RaftplayConnectionsClosed
        expr: increase(raftplay_connections_closed_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has closed connections because a port was full: raise the limit of open files."
