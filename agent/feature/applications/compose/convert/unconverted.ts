import type { Finding } from '../file/findings.ts'
import { isTraefikLabel } from '../traefik/labels.ts'
import type { Setting } from './setting.ts'

/** Keys of a service that the specification has and the converter does not use. */
// biome-ignore format: one line for each reason
const unconverted: [level: Finding['level'], keys: string, message: string][] = [
  ['note', 'logging attach', 'has no effect: the node stores and rotates logs; read them with kubectl logs'],
  ['note', 'ulimits', 'has no effect: containers get the limits of the container runtime'],
  ['note', 'platform', "has no effect: the image for the node's architecture is used"],
  ['note', 'develop', 'has no effect: Skein does not watch files'],
  ['note', 'dns', 'has no effect: the cluster DNS forwards queries; set its servers in the ConfigMap kube-dns'],
  ['note', 'label_file deploy.endpoint_mode', 'has no effect'],
  ['note', 'deploy.placement deploy.mode', 'has no effect: the project runs on one node'],
  ['note', 'deploy.update_config deploy.rollback_config', 'has no effect: an update stops the old container first'],
  ['note', 'deploy.restart_policy.delay deploy.restart_policy.window', "has no effect: restarts use Kubernetes' back-off"],
  ['note', 'cpu_shares cpu_count cpu_percent mem_swappiness memswap_limit oom_score_adj oom_kill_disable pids_limit deploy.resources.limits.pids', 'has no effect: only limits and reservations of CPU and memory apply'],
  ['unsupported', 'cpu_quota cpu_period cpuset cpu_rt_runtime cpu_rt_period', 'use the key cpus to limit CPU time'],
  ['unsupported', 'device_cgroup_rules gpus deploy.resources.reservations.devices', 'list the device files under devices, or request them as resources in the manifests of --print'],
  ['unsupported', 'volumes_from', 'list the same named volumes in both services instead'],
  ['unsupported', 'external_links', 'put both services in a named network, where their names resolve'],
  ['unsupported', 'blkio_config cgroup cgroup_parent credential_spec isolation mac_address models provider storage_opt use_api_socket userns_mode uts', 'Skein has no equivalent'],
]

export function reportUnconverted(service: Setting): void {
  const labels = service.get('deploy').get('labels')
  if (labels.tree instanceof Map && [...labels.tree.keys()].every(isTraefikLabel)) labels.skip()
  else labels.note("only Traefik's labels have an effect here")
  for (const [level, keys, message] of unconverted)
    for (const path of keys.split(' '))
      path
        .split('.')
        .reduce((parent, key) => parent.get(key), service)
        [level](message)
}
