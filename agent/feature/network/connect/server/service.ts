import { createInformer } from '../../../../../api/client/reflector.ts'
import { servicecidrs } from '../../../../../api/schema/generated/resources.ts'
import { clientCas } from '../../../../cluster/certificate/trust.ts'
import { directoryOf, networkOf } from './directory.ts'
import type { Needs } from './needs.ts'
import type { Profiles } from './profiles.ts'
import { Sessions } from './sessions.ts'
import { Streams } from './streams.ts'
import { Usage } from './usage.ts'

export interface ConnectService {
  sessions: Sessions
  usage: Usage
  stop(): Promise<void>
}

/** Connects the clients' sessions to the rest of the node. */
export function startService(node: Needs, profiles: Profiles): ConnectService {
  const { revocations, liveKeyring } = node
  const usage = new Usage()
  const streams = new Streams(node, usage)
  const sessions = new Sessions({
    nodeName: node.assignment.nodeName,
    usage,
    log: node.log,
    nowMs: () => node.mesh.clock.nowMs(),
    clientCas: () => clientCas(liveKeyring.current),
    certificateIdOf: (key) => profiles.byKey.get(key)?.id,
    accepts: (certificate) => revocations.accepts(certificate),
    cluster: () => ({ network: networkOf(node), directory: directoryOf(node) }),
    serve: (caller, request, tunnel) => streams.serve(caller, request, tunnel),
    idle: () => void streams.release(),
  })
  const announce = () => sessions.announce()
  const serviceRanges = createInformer(node.localApi.client('system:skein:connect'), servicecidrs, { log: node.log })
  serviceRanges.addHandler({ added: announce, updated: announce, deleted: announce })
  const subscriptions = [
    () => serviceRanges.stop(),
    revocations.subscribe(() => sessions.review()),
    liveKeyring.onLockout(() => sessions.disconnect("the cluster's keys were replaced")),
    node.cluster.membership.onChange(announce),
    node.ranges.onChange(announce),
  ]
  const stop = async () => {
    for (const unsubscribe of subscriptions) unsubscribe()
    sessions.disconnect('the node is stopping')
    await streams.release()
  }
  return { sessions, usage, stop }
}
