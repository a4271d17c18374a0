title: Skein / Network
variables:
  instance: skein_raft_has_leader
figures:
  - title: Links up
    unit: none
    query: sum(skein_link_connected{instance=~"$instance"})
  - title: Links down
    unit: none
    query: sum(1 - skein_link_connected{instance=~"$instance"})
  - title: Links relayed
    unit: none
    query: sum(skein_link_connected{instance=~"$instance", way="relayed"}) or vector(0)
graphs:
  - title: Traffic outside the local network by purpose
    unit: Bps
    query: sum by (purpose) (rate(skein_traffic_sent_bytes_total{instance=~"$instance"}[$__rate_interval]) + rate(skein_traffic_received_bytes_total{instance=~"$instance"}[$__rate_interval]))
    legend: "{{purpose}}"
  - title: Traffic outside the local network in 24 hours
    unit: decbytes
    query: sum by (instance) (increase(skein_traffic_sent_bytes_total{instance=~"$instance"}[1d]) + increase(skein_traffic_received_bytes_total{instance=~"$instance"}[1d]))
    legend: "{{instance}}"
  - title: Link round-trip time
    unit: s
    query: skein_link_round_trip_seconds{instance=~"$instance"}
    legend: "{{instance}} to {{node}}"
  - title: Sent over links
    unit: Bps
    query: rate(skein_link_sent_bytes_total{instance=~"$instance"}[$__rate_interval])
    legend: "{{instance}} to {{node}}"
  - title: Transport changes
    unit: none
    query: increase(skein_link_way_changes_total{instance=~"$instance"}[$__rate_interval])
    legend: "{{instance}} to {{node}}"
  - title: Pod network paths
    unit: none
    query: sum by (way) (skein_network_way{instance=~"$instance"})
    legend: "{{way}}"
  - title: Pod network round-trip time
    unit: s
    query: skein_network_round_trip_seconds{instance=~"$instance"}
    legend: "{{instance}} to {{node}}"
  - title: Pod network packet loss
    unit: percentunit
    query: skein_network_loss_ratio{instance=~"$instance"}
    legend: "{{instance}} to {{node}}"
  - title: DNS queries
    unit: reqps
    query: sum by (instance) (rate(skein_dns_queries_total{instance=~"$instance"}[$__rate_interval]))
    legend: "{{instance}}"
  - title: DNS responses
    unit: reqps
    query: sum by (rcode) (rate(skein_dns_answers_total{instance=~"$instance"}[$__rate_interval]))
    legend: "{{rcode}}"
  - title: Service rule updates
    unit: ops
    query: sum by (result) (rate(skein_service_rules_total{instance=~"$instance"}[$__rate_interval]))
    legend: "{{result}}"
