title: Skein / Cluster
variables:
  instance: skein_raft_has_leader
figures:
  - title: Nodes reachable
    unit: none
    query: count(skein_raft_has_leader)
  - title: Nodes without a leader
    unit: none
    query: sum(1 - skein_raft_has_leader)
  - title: Voters missing
    unit: none
    query: min(skein_raft_voters - skein_raft_voters_answering)
  - title: Pods
    unit: none
    query: sum(kubelet_running_pods)
  - title: Age of the newest backup
    unit: s
    query: time() - max(skein_snapshot_newest_timestamp_seconds)
  - title: Next certificate expires in
    unit: s
    query: min(skein_certificate_expiration_timestamp_seconds) - time()
graphs:
  - title: Raft leader
    unit: none
    query: skein_raft_is_leader{instance=~"$instance"}
    legend: "{{instance}}"
  - title: Fsync, mean
    unit: s
    query: rate(skein_log_fsync_seconds_sum{instance=~"$instance"}[$__rate_interval]) / rate(skein_log_fsync_seconds_count{instance=~"$instance"}[$__rate_interval])
    legend: "{{instance}}"
  - title: Commit, mean
    unit: s
    query: rate(skein_store_commit_seconds_sum{instance=~"$instance"}[$__rate_interval]) / rate(skein_store_commit_seconds_count{instance=~"$instance"}[$__rate_interval])
    legend: "{{instance}}"
  - title: Disk used
    unit: percentunit
    query: skein_disk_used_bytes{instance=~"$instance"} / (skein_disk_used_bytes + skein_disk_available_bytes)
    legend: "{{instance}}"
  - title: API requests
    unit: reqps
    query: sum by (code) (rate(apiserver_request_total{instance=~"$instance"}[$__rate_interval]))
    legend: "{{code}}"
  - title: API latency, 99th percentile
    unit: s
    query: histogram_quantile(0.99, sum by (verb, le) (rate(apiserver_request_sli_duration_seconds_bucket{instance=~"$instance", subresource!~"proxy|attach|log|exec|portforward"}[$__rate_interval])))
    legend: "{{verb}}"
  - title: Scheduling attempts
    unit: ops
    query: sum by (result) (rate(scheduler_schedule_attempts_total[$__rate_interval]))
    legend: "{{result}}"
  - title: Controller work queue depth
    unit: none
    query: sum(workqueue_depth{job="kube-controller-manager"})
    legend: "keys"
  - title: Clock ahead of cluster time
    unit: s
    query: skein_clock_skew_seconds{instance=~"$instance"}
    legend: "{{instance}}"
  - title: Agent CPU usage, cores
    unit: none
    query: rate(process_cpu_seconds_total{job="apiserver", instance=~"$instance"}[$__rate_interval])
    legend: "{{instance}}"
  - title: Agent memory
    unit: bytes
    query: process_resident_memory_bytes{job="apiserver", instance=~"$instance"}
    legend: "{{instance}}"
  - title: Longest agent pause
    unit: s
    query: skein_loop_delay_seconds{instance=~"$instance", quantile="1"}
    legend: "{{instance}}"
