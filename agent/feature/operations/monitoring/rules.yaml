# Prometheus' rules for a Skein cluster. `instance` is the reporting node, and `node` of a link is its other end.
groups:
  - name: skein.alerts
    rules:
      - alert: SkeinDiskSlow
        expr: rate(skein_log_fsync_seconds_sum[5m]) / rate(skein_log_fsync_seconds_count[5m]) > 0.010
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A disk takes more than 10 ms to make a write durable.
          description: >-
            An fsync on {{ $labels.instance }} takes {{ $value | humanizeDuration }} on average, and writes wait for the
            voters' disks. Check what else writes to the disk, or move the data directory to a faster disk.
      - alert: SkeinDiskFilling
        expr: skein_disk_used_bytes / (skein_disk_used_bytes + skein_disk_available_bytes) > 0.70
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The disk of a node is more than 70 % full.
          description: >-
            The disk of the data directory on {{ $labels.instance }} is {{ $value | humanizePercentage }} full. Free some
            space before pods are evicted.
      - alert: SkeinVotersMissing
        expr: min by (cluster) (skein_raft_voters - skein_raft_voters_answering) > 0
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: Some voters are unreachable.
          description: >-
            {{ $value }} of the voters cannot be reached. Writes stop if quorum is lost. Run skein status
            to see which voters are missing.
      - alert: SkeinNoLeader
        expr: skein_raft_has_leader == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: A node has no leader.
          description: >-
            {{ $labels.instance }} cannot reach a quorum of voters. Its pods keep running, but it accepts no writes.
            Run skein status on it.
      - alert: SkeinNodeUnreachable
        expr: max by (cluster, node) (skein_link_connected) == 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: A node is unreachable from all other nodes.
          description: "{{ $labels.node }} is not responding. Check its power, its network connection and its agent."
      - alert: SkeinHealthCheckFailing
        # The node has confirmed it by several attempts already.
        expr: skein_health_check_failing == 1
        for: 0m
        labels: { severity: critical }
        annotations:
          summary: A health check of a node fails.
          description: >-
            The check {{ $labels.check }} fails on {{ $labels.instance }}. Run skein status on that node for the remedy.
      - alert: SkeinLinkRelayed
        expr: skein_link_connected{way="relayed"} == 1
        for: 30m
        labels: { severity: info }
        annotations:
          summary: Two nodes reach each other only through a relay.
          description: >-
            The link from {{ $labels.instance }} to {{ $labels.node }} is relayed: it is slower, and depends on the relay.
            Allow outbound UDP at both sites, or forward the mesh's port to one of them.
      - alert: SkeinClockSkew
        expr: abs(skein_clock_skew_seconds) > 2
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The clock of a machine is wrong.
          description: >-
            The clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} off cluster time, and its pods use
            that clock. Check its time synchronization.
      - alert: SkeinCertificateExpiring
        expr: skein_certificate_expiration_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A certificate expires within 14 days.
          description: >-
            The certificate {{ $labels.certificate }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.
            Check the node's log to see why it was not renewed.
      - alert: SkeinSnapshotTooOld
        # Where there never was one, the time counts from the start of the agent that has run longest.
        expr: >-
          time() - (max by (cluster) (skein_snapshot_newest_timestamp_seconds)
          or min by (cluster) (process_start_time_seconds{job="apiserver"} + 3600))
          > 2 * max by (cluster) (skein_snapshot_interval_seconds)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Two backups in a row were not taken.
          description: No backup was taken for {{ $value | humanizeDuration }}. Run skein status to see the cause.
      - alert: SkeinVolumeUnavailable
        expr: max by (cluster, code, subject) (skein_warning{code=~"volume-(primary-dead|mirror-frozen|image-missing)"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: A replicated volume cannot be written.
          description: The cause is {{ $labels.code }}. Run skein volumes describe {{ $labels.subject }}.
      - alert: SkeinVolumeDegraded
        expr: max by (cluster, code, subject) (skein_warning{code=~"volume-(without-copy|copy-stale|mirror-degraded|diverged)"})
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A replicated volume lacks a recent copy, or has a diverged version.
          description: The PVC {{ $labels.subject }} has the warning {{ $labels.code }}. Run skein volumes list.
      - alert: SkeinVolumeFilling
        expr: skein_volume_used_bytes / skein_volume_capacity_bytes > 0.9
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A replicated volume is more than 90% full.
          description: Increase the storage request of the PVC {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }}.
      - alert: SkeinIngressErrors
        # A single error leaves the five-minute rate before the alert fires.
        expr: >-
          sum by (cluster, kind, namespace, name) (rate(skein_ingress_requests_total{code="5xx"}[5m]))
          / sum by (cluster, kind, namespace, name) (rate(skein_ingress_requests_total[5m])) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: More than 5 % of the requests to an Ingress or route fail.
          description: >-
            {{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} answers {{ $value | humanizePercentage }} of its
            requests with a 5xx status. Run skein health, and read the logs of its pods.
      - alert: SkeinAddressDown
        # The holder's view counts. Another node's view counts only if no node sees the address serve.
        expr: >-
          max by (cluster, site, kind, namespace, name) (
          (skein_address_state{state="down"} and on (cluster, instance, address) skein_address_held > 0)
          or (skein_address_state{state="down"}
          unless on (cluster, site, kind, namespace, name, host, address) skein_address_state{state="serving"}))
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: A published address does not serve its clients.
          description: >-
            An address of {{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} is down. Run skein health to see
            the cause.
      - alert: SkeinAddressMoving
        # A rolling restart can move an address once for each server, but does not go on for long.
        expr: max by (cluster, site, address) (increase(skein_address_moves_total[15m])) > 4
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: An address keeps moving between nodes.
          description: >-
            {{ $labels.address }} has moved more than 4 times in 15 minutes. Check the cables and switch ports of the
            servers, and run skein health.
      - alert: SkeinNotScraped
        expr: absent(skein_raft_has_leader)
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: Prometheus receives no metrics from Skein.
          description: No other Skein alert can fire. Check the targets of the job apiserver.
  # A few series a node and a namespace: what is worth keeping for years.
  - name: skein.kept
    rules:
      - record: skein:node_cpu_cores:rate5m
        expr: sum by (cluster, node) (rate(container_cpu_usage_seconds_total{metrics_path="/metrics/cadvisor", id="/"}[5m]))
      - record: skein:node_memory_bytes:sum
        expr: sum by (cluster, node) (container_memory_working_set_bytes{metrics_path="/metrics/cadvisor", id="/"})
      - record: skein:namespace_cpu_cores:rate5m
        expr: sum by (cluster, namespace) (rate(container_cpu_usage_seconds_total{metrics_path="/metrics/cadvisor", container!=""}[5m]))
      - record: skein:namespace_memory_bytes:sum
        expr: sum by (cluster, namespace) (container_memory_working_set_bytes{metrics_path="/metrics/cadvisor", container!=""})
      - record: skein:disk_used:ratio
        expr: skein_disk_used_bytes / (skein_disk_used_bytes + skein_disk_available_bytes)
      - record: skein:fsync_seconds:mean5m
        expr: rate(skein_log_fsync_seconds_sum[5m]) / rate(skein_log_fsync_seconds_count[5m])
      - record: skein:api_requests:rate5m
        expr: sum by (cluster, code) (rate(apiserver_request_total[5m]))
      - record: skein:node_reachable:max
        expr: max by (cluster, node) (skein_link_connected)
