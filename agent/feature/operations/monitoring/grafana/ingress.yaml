title: Skein / Ingress and addresses
variables:
  instance: skein_ingress_requests_total
  namespace: skein_ingress_requests_total
figures:
  - title: Requests
    unit: reqps
    query: sum(rate(skein_ingress_requests_total{instance=~"$instance", namespace=~"$namespace"}[$__rate_interval]))
  - title: Server errors
    unit: reqps
    query: sum(rate(skein_ingress_requests_total{instance=~"$instance", namespace=~"$namespace", code="5xx"}[$__rate_interval]))
  - title: Open connections
    unit: none
    query: sum(skein_ingress_open_connections{instance=~"$instance", namespace=~"$namespace"})
  - title: Addresses that a node sees down
    unit: none
    query: sum(max by (kind, namespace, name, host, address, site) (skein_address_state{namespace=~"$namespace", state="down"})) or vector(0)
graphs:
  - title: Requests
    unit: reqps
    query: sum by (kind, namespace, name) (rate(skein_ingress_requests_total{instance=~"$instance", namespace=~"$namespace"}[$__rate_interval]))
    legend: "{{kind}} {{namespace}}/{{name}}"
  - title: Share of server errors
    unit: percentunit
    query: >-
      sum by (kind, namespace, name) (rate(skein_ingress_requests_total{instance=~"$instance", namespace=~"$namespace", code="5xx"}[$__rate_interval]))
      / sum by (kind, namespace, name) (rate(skein_ingress_requests_total{instance=~"$instance", namespace=~"$namespace"}[$__rate_interval]))
    legend: "{{kind}} {{namespace}}/{{name}}"
  - title: Responses by status
    unit: reqps
    query: sum by (code) (rate(skein_ingress_requests_total{instance=~"$instance", namespace=~"$namespace"}[$__rate_interval]))
    legend: "{{code}}"
  - title: Latency, median
    unit: s
    query: histogram_quantile(0.5, sum by (kind, namespace, name, le) (rate(skein_ingress_request_duration_seconds_bucket{instance=~"$instance", namespace=~"$namespace"}[$__rate_interval])))
    legend: "{{kind}} {{namespace}}/{{name}}"
  - title: Latency, 99th percentile
    unit: s
    query: histogram_quantile(0.99, sum by (kind, namespace, name, le) (rate(skein_ingress_request_duration_seconds_bucket{instance=~"$instance", namespace=~"$namespace"}[$__rate_interval])))
    legend: "{{kind}} {{namespace}}/{{name}}"
  - title: Open connections
    unit: none
    query: sum by (kind, namespace, name) (skein_ingress_open_connections{instance=~"$instance", namespace=~"$namespace"})
    legend: "{{kind}} {{namespace}}/{{name}}"
  - title: Addresses by state
    unit: none
    query: sum by (state) (max by (kind, namespace, name, host, address, site, state) (skein_address_state{instance=~"$instance", namespace=~"$namespace"}))
    legend: "{{state}}"
  - title: Holders of addresses
    unit: none
    query: skein_address_held{instance=~"$instance"} > 0
    legend: "{{address}} on {{instance}}"
  - title: Moves of addresses
    unit: none
    query: max by (site, address) (increase(skein_address_moves_total{instance=~"$instance"}[$__rate_interval]))
    legend: "{{address}} {{site}}"
