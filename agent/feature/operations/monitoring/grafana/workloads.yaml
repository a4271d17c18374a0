title: Skein / Nodes and pods
variables:
  node: kubelet_node_name
  namespace: container_last_seen
figures:
  - title: Pods
    unit: none
    query: sum(kubelet_running_pods{node=~"$node"})
  - title: Containers
    unit: none
    query: sum(kubelet_running_containers{node=~"$node", container_state="running"})
  - title: Evictions in the last day
    unit: none
    query: round(sum(increase(kubelet_evictions{node=~"$node"}[1d])))
graphs:
  - title: Node CPU usage
    unit: percentunit
    query: sum by (node) (rate(container_cpu_usage_seconds_total{node=~"$node", id="/"}[$__rate_interval])) / sum by (node) (machine_cpu_cores)
    legend: "{{node}}"
  - title: Node memory usage
    unit: percentunit
    query: sum by (node) (container_memory_working_set_bytes{node=~"$node", id="/"}) / sum by (node) (machine_memory_bytes)
    legend: "{{node}}"
  - title: Pod startup time, hourly mean
    unit: s
    query: rate(kubelet_pod_start_duration_seconds_sum{node=~"$node"}[1h]) / rate(kubelet_pod_start_duration_seconds_count[1h])
    legend: "{{node}}"
  - title: Pod CPU usage, cores
    unit: none
    query: topk(20, sum by (namespace, pod) (rate(container_cpu_usage_seconds_total{metrics_path="/metrics/cadvisor", node=~"$node", namespace=~"$namespace", pod!=""}[$__rate_interval])))
    legend: "{{namespace}}/{{pod}}"
  - title: Pod memory usage
    unit: bytes
    query: topk(20, sum by (namespace, pod) (container_memory_working_set_bytes{metrics_path="/metrics/cadvisor", node=~"$node", namespace=~"$namespace", pod!=""}))
    legend: "{{namespace}}/{{pod}}"
  - title: CPU throttling
    unit: percentunit
    query: topk(20, sum by (namespace, pod) (rate(container_cpu_cfs_throttled_periods_total{metrics_path="/metrics/cadvisor", node=~"$node", namespace=~"$namespace", pod!=""}[$__rate_interval])) / sum by (namespace, pod) (rate(container_cpu_cfs_periods_total{metrics_path="/metrics/cadvisor", node=~"$node", namespace=~"$namespace", pod!=""}[$__rate_interval])))
    legend: "{{namespace}}/{{pod}}"
  - title: Received
    unit: Bps
    query: topk(20, sum by (namespace, pod) (rate(container_network_receive_bytes_total{metrics_path="/metrics/cadvisor", node=~"$node", namespace=~"$namespace", pod!=""}[$__rate_interval])))
    legend: "{{namespace}}/{{pod}}"
  - title: Sent
    unit: Bps
    query: topk(20, sum by (namespace, pod) (rate(container_network_transmit_bytes_total{metrics_path="/metrics/cadvisor", node=~"$node", namespace=~"$namespace", pod!=""}[$__rate_interval])))
    legend: "{{namespace}}/{{pod}}"
  - title: Written to disks
    unit: Bps
    query: topk(20, sum by (namespace, pod) (rate(container_fs_writes_bytes_total{metrics_path="/metrics/cadvisor", node=~"$node", namespace=~"$namespace", pod!=""}[$__rate_interval])))
    legend: "{{namespace}}/{{pod}}"
  - title: Volumes used
    unit: percentunit
    query: kubelet_volume_stats_used_bytes{node=~"$node", namespace=~"$namespace"} / kubelet_volume_stats_capacity_bytes
    legend: "{{namespace}}/{{persistentvolumeclaim}}"
  - title: Probes
    unit: ops
    query: sum by (probe_type, result) (rate(prober_probe_total{node=~"$node", namespace=~"$namespace"}[$__rate_interval]))
    legend: "{{probe_type}} {{result}}"
  - title: Container runtime errors
    unit: ops
    query: sum by (node) (rate(kubelet_runtime_operations_errors_total{node=~"$node"}[$__rate_interval]))
    legend: "{{node}}"
