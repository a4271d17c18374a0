import { fileDisk } from '../../../../mesh/branch/adapter/file-disk.ts'
import { tunnelTransport } from '../../../../mesh/branch/adapter/tunnel-transport.ts'
import { systemClock } from '../../../../mesh/clock/clock.ts'
import { Channel } from '../../../../mesh/site-log/channel.ts'
import type { SiteLogOptions } from '../../../../mesh/site-log/options.ts'
import { SiteLog } from '../../../../mesh/site-log/site-log.ts'
import { isStayingDown } from '../../../worker/shutdown/inhibitor-lock.ts'
import { GuardFiles, hearsGuardOf, isSoleVoter } from '../fencing/index.ts'
import { arbitersOf } from './arbiters.ts'
import type { Needs } from './needs.ts'
import { defersTo, volumesOn } from './primary-vote.ts'
import type { Registrations } from './registrations.ts'
import { serversOf, zoneOfNode } from './site-facts.ts'

export interface LogDevices extends Pick<SiteLogOptions, 'disk' | 'transport'> {
  guard: GuardFiles
  isStayingDown(): Promise<boolean>
}

/** Call it once. Neighbours keep their connections when this node opens another log. */
export function openDevices(node: Needs): LogDevices {
  const streams = tunnelTransport(node.mesh.tunnels, 'site-log/1')
  const transport = new Channel({
    listen: streams.listen,
    async connect(name, timeoutMs) {
      const key = node.cluster.membership.nodeNamed(name)?.key
      if (key === undefined) throw new Error(`${name} is not a member`)
      return streams.connect(key, timeoutMs)
    },
  })
  return { transport, disk: fileDisk(node.directory.siteLog), guard: GuardFiles.of(node.directory), isStayingDown }
}

/** Connects a site log to this node's disk and neighbours. */
export async function openLog(
  node: Needs,
  site: string,
  { transport, disk, guard }: LogDevices,
  registrations: Registrations,
  changed: () => void,
): Promise<SiteLog> {
  const log: SiteLog = await SiteLog.open({
    site,
    self: node.assignment.nodeName,
    members: () => serversOf(node, site),
    arbiter: arbitersOf(
      node,
      site,
      registrations,
      () => log.status,
      (name) => hearsGuardOf(guard, name),
    ),
    weightOf: (name) => volumesOn(log.records, name).length,
    zoneOf: (name) => zoneOfNode(node, name),
    defersTo: (partner) => defersTo(partner, node.assignment.nodeName, log.records, guard),
    prepareToShareVote: () => guard.prepareToShareVote(),
    changed,
    disk,
    transport: {
      listen: (receive) => transport.listen(receive),
      send(to, envelope) {
        // The only vote can also end without preparation, when this server meets a later fork of the log.
        if (guard.isExempt && !isSoleVoter(log.status, node.assignment.nodeName)) guard.setExempt(false)
        transport.send(to, envelope)
      },
    },
    clock: systemClock,
    log: node.log.child('site-log'),
  })
  return log
}
