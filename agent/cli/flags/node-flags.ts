import type { Command } from 'commander'
import { CommandError, usageStatus } from '../../framework/command/command.ts'
import { type NodeFlags, type NodeOptions, nodeOptions, OptionError } from '../../node/node-options.ts'
import { hardByDefault } from '../../worker/eviction/thresholds.ts'

/** Flags of a node's start; its removal takes the same, since what was made follows from them. */
export function declareNodeFlags(command: Command): void {
  command
    .option('--name <name>', 'name of this node (default: the host name)')
    .option('--data-dir <directory>', 'where the node keeps its data (default: /var/lib/skein)')
    .option('--cluster-name <name>', 'name of a new cluster (default: skein)')
    .option('--cluster-domain <domain>', 'DNS domain of the cluster (default: cluster.local)')
    .option('--cluster-cidr <cidr>', 'addresses of pods (default: 10.42.0.0/16)')
    .option('--service-cidr <cidr>', 'addresses of services (default: 10.43.0.0/16)')
    .option('--node-cidr <cidr>', 'addresses of nodes in the mesh (default: 10.44.0.0/16)')
    .option('--listen <address:port...>', 'where people reach the API (default: 127.0.0.1:6443)')
    .option('--container-runtime-endpoint <socket>', 'a CRI socket, instead of the runtime inside this executable')
    .option('--mesh-listen <address:port>', 'where other nodes reach this one, TCP and UDP (default: 0.0.0.0:6444)')
    .option('--advertise <address...>', 'more addresses of this node, such as a forwarded port of its router')
    .option('--rendezvous <host:port...>', 'hosts that run skein rendezvous')
    .option(
      '--dht <which>',
      'public, none or HOST:PORT of a bootstrap node (default: public only without public members)',
    )
    .option('--cgroup-root <path>', "above the pods' cgroups, where several nodes run on one machine (default: none)")
}

/** Those of `skein start`, and of `skein install`, which starts it. */
export function declareStartFlags(command: Command): void {
  declareNodeFlags(command)
  command
    .option(
      '--join <token>',
      'join the cluster that gave this token, or the file with one (default: SKEIN_TOKEN, or skein.token beside this file)',
    )
    .option(
      '--recovery-key-file <file>',
      'where the recovery key of a new cluster is written (default: shown on a terminal)',
    )
    .option(
      '--snapshots <destination...>',
      "where this node copies the cluster's snapshots to: /FOLDER, sftp://USER@HOST/FOLDER, s3://BUCKET/PREFIX",
    )
    .option('--snapshots-credentials <file>', 'what the SFTP or S3 server asks for, as lines NAME=VALUE')
    .option(
      '--api-address <address...>',
      "a free address of the servers' network at which one of them always serves the API, and names for it",
    )
    .option(
      '--node-ip <address...>',
      'addresses of this server at which LoadBalancer Services and Ingresses are offered (default: detected)',
    )
    .option(
      '--allow-publish <what...>',
      'names and TCP ports that sites behind NAT may publish through this public node, such as *.example.com or 2222',
    )
    .option('--certificate-lifetime <duration>', 'how long serving certificates live (default: 365d)')
    .option(
      '--pod-manifest-path <path>',
      'folder with pods that this node runs by itself, a file each (default: manifests in the data directory)',
    )
    .option(
      '--allowed-unsafe-sysctls <sysctl...>',
      'what pods of this node may set beside the safe ones, such as net.core.somaxconn or net.ipv4.* (default: none)',
    )
    .option(
      '--eviction-hard <threshold...>',
      `what has to be left on this server, or a pod is ended; none: nothing (default: ${hardByDefault.join(',')})`,
    )
    .option(
      '--eviction-soft <threshold...>',
      'the same with the time for which less is borne, such as memory.available<500Mi=90s (default: none)',
    )
    .option('--history-maxage <days>', 'how long this node keeps changes of the cluster (default: 30)')
    .option('--history-maxsize <megabytes>', 'of those changes, before the oldest go (default: 2000)')
    .option('--audit-log-maxsize <megabytes>', 'of a file of the audit log, before the next is begun (default: 20)')
    .option('--audit-log-maxbackup <number>', 'older files of the audit log that stay; 0: all (default: 4)')
    .option('--audit-log-maxage <days>', 'how long they stay; 0: while there is room (default: 0)')
    .option('--replace', 'join in the place of a member of the same name that is gone')
  declareHardwareFlags(command)
}

function declareHardwareFlags(command: Command): void {
  command
    .option(
      '--device <name=which...>',
      'offer a device to pods by a name of your own, such as scale=0403:6001 or gpio=/dev/gpiochip0',
    )
    .option('--offer-devices <which>', 'found, or only those that are named by --device: named (default: found)')
    .option('--swap-behavior <behavior>', 'NoSwap or LimitedSwap (default: NoSwap)')
    .option('--cpu-manager-policy <policy>', 'static: guaranteed pods have processors of their own (default: none)')
    .option('--cpu-manager-policy-options <options>', 'full-pcpus-only, strict-cpu-reservation (default: neither)')
    .option('--reserved-cpus <list>', 'processors kept for the system, such as 0-1 (default: 0 with the static policy)')
    .option('--memory-manager-policy <policy>', 'Static: guaranteed pods keep to NUMA nodes (default: None)')
    .option('--topology-manager-policy <policy>', 'best-effort, restricted or single-numa-node (default: none)')
    .option('--topology-manager-scope <scope>', 'container or pod (default: container)')
    .option('--shutdown-grace-period <duration>', 'how long pods have to end before the server does (default: 0s)')
    .option('--shutdown-grace-period-critical-pods <duration>', 'the last part of it, for these (default: a third)')
}

/** Throws CommandError for a value that cannot be used. */
export function optionsOf(flags: NodeFlags, showsSecrets = false): NodeOptions {
  try {
    return nodeOptions(flags, showsSecrets)
  } catch (error) {
    if (error instanceof OptionError) throw new CommandError(error.message, usageStatus)
    throw error
  }
}
