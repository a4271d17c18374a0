import type NoiseSecretStream from '@hyperswarm/secret-stream'
import { keyPair } from 'hypercore-crypto'
import { createInformer } from '../../../../../api/client/reflector.ts'
import { servicecidrs } from '../../../../../api/schema/generated/resources.ts'
import { clientCas } from '../../../../cluster/certificate/trust.ts'
import { RelayedHandshakes } from '../relay/relayed-handshakes.ts'
import { directoryOf, networkOf } from './directory.ts'
import type { Needs } from './needs.ts'
import type { Profiles } from './profiles.ts'
import { Sessions } from './sessions.ts'
import { Streams } from './streams.ts'
import { Usage } from './usage.ts'

export interface ConnectService {
  sessions: Sessions
  usage: Usage
  /** Takes the connection of a client, or of a rendezvous that relays for a client. */
  accept(stream: NoiseSecretStream, host: () => string | undefined): Promise<void>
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
    accepted: (key, lacksDht) =>
      profiles
        .noteClient(key, lacksDht, node.mesh.clock.nowMs())
        .catch(({ message }: Error) => node.log.debug("a profile's client was not recorded", { error: message })),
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
  const handshakes = new RelayedHandshakes(keyPair(Buffer.from(node.nodeKey.seed, 'hex')))
  let isStopped = false
  const accept: ConnectService['accept'] = async (stream, host) => {
    const relayedKey = profiles.byRelayKey.get(stream.remotePublicKey.toString('hex'))
    if (relayedKey === undefined) return sessions.accept(stream, host)
    const inner = await handshakes.accept(stream, relayedKey)
    if (isStopped) inner?.destroy()
    else if (inner) sessions.accept(inner, () => undefined)
  }
  const stop = async () => {
    isStopped = true
    for (const unsubscribe of subscriptions) unsubscribe()
    sessions.disconnect('the node is stopping')
    await streams.release()
  }
  return { sessions, usage, accept, stop }
}
