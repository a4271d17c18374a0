/** Connects mirrored volumes to the node. Nothing is started until the node holds one. */
import { networkInterfaces } from 'node:os'
import type { Route } from '../../../../../../mesh/mirror/service/control.ts'
import { attachDevice, detachDevice } from '../../../../../../mesh/mirror/service/device.ts'
import { createMetadata, readHeader } from '../../../../../../mesh/mirror/service/metadata.ts'
import type { Address } from '../../../../../network/address/address.ts'
import { peerOf } from '../../../../../network/inter-node/peer.ts'
import type { HolderContext, HolderPlugin } from '../../holder/plugin.ts'
import { deviceFileIn } from '../../image/image-file.ts'
import { ThirdVote } from '../../site/third-vote.ts'
import { removeDevices } from '../from-drbd/device.ts'
import { drbdNoteOf } from '../from-drbd/stored-state.ts'
import { DrbdVolume } from '../from-drbd/volume.ts'
import { mirrorObstacle } from '../host.ts'
import { MirroredVolume } from '../mirrored-volume.ts'
import { forceMirrorCall, mirrorCall } from '../peer-rpc.ts'
import { chooseRoute, mirrorPort } from '../route.ts'
import type { MirrorNode } from '../side.ts'

export function startMirrors(context: HolderContext): HolderPlugin {
  const { nodeName, peers, images } = context
  const mirrors = images.host.mirrorProcess
  const volumes = new Map<string, MirroredVolume>()
  const running = (name: string): MirroredVolume | undefined => {
    if (volumes.get(name)?.isStopped) volumes.delete(name)
    return volumes.get(name)
  }
  let admitted: string[] = []
  const admit = (): void => {
    const standbys = Object.values(mirrors.volumes).filter(({ role }) => role === 'standby')
    const addresses = [...new Set(standbys.flatMap(({ route }) => route?.local ?? []))]
    if (Bun.deepEquals(addresses, admitted)) return
    admitted = addresses
    context.node.networkAccess.admit(
      'mirrors',
      addresses.map((destination) => ({ destination, protocol: 'tcp', port: mirrorPort })),
    )
  }
  mirrors.onChange = (name) => {
    admit()
    running(name)?.statusChanged()
    // An image without a mirror has its folder's name in the process.
    const plain = context.held(name.replace(/\.\d+$/, ''))
    if (plain?.name !== name && !mirrors.volumes[name]?.isServing) plain?.wake()
  }
  admit()
  const node: MirrorNode = {
    name: nodeName,
    images,
    obstacle: mirrorObstacle,
    attach: async () => void (await mirrors.attach()),
    status: (volume) => mirrors.volumes[volume],
    request: async (name, volume, parameters) => void (await (await mirrors.start()).request(name, volume, parameters)),
    createMetadata,
    readHeader,
    attachDevice,
    detachDevice,
    async ask(to, volume, message) {
      const member = peers.members().find(({ name }) => name === to)
      if (!member)
        throw new Error(`node ${to} has left the cluster; run kubectl delete node ${to}, so that it is replaced`)
      await mirrorCall.ask(peers.tunnels, member.key, { ...message, volume })
    },
    routeTo: (peer) => routeTo(context, peer),
    networkTo: (peer) => context.storageNetwork?.networkTo(peer),
    thirdVote: new ThirdVote(context.node),
    isUnguarded: (pod) => context.node.podGates.hold(pod, true) !== undefined,
  }
  context.node.podGates.staysHere = (name) => running(name)?.staysHere === true
  const volumeNamed = (name: string): MirroredVolume => {
    const volume = running(name)
    if (!volume) throw new Error(`node ${nodeName} holds no mirror of ${name}`)
    return volume
  }
  mirrorCall.serve(peers.tunnels, async ({ volume, ...message }, from) =>
    volumeNamed(volume).answer(peers.members().find(({ key }) => key === from)?.name ?? '', message),
  )
  forceMirrorCall.serve(peers.tunnels, async ({ volume }) => volumeNamed(volume).force())
  return {
    hold(held) {
      // Forgets the volumes that have left.
      for (const name of volumes.keys()) running(name)
      const isOnDrbd = drbdNoteOf(held.image.record).hasMetadata
      const volume = isOnDrbd ? new DrbdVolume(context, node, held) : new MirroredVolume(node, held)
      volumes.set(held.name, volume)
      return volume
    },
    async releaseOrphan({ record, directory }) {
      if (!record.isLayered) return
      await removeDevices(context.node.directory.worker, directory, context.node.payload)
      await node.attach()
      if (node.status(record.volume)) await node.request('close', record.volume, {})
      await images.get(record.volume)?.unmount()
      await detachDevice(deviceFileIn(directory))
    },
    stop: () => mirrors.stop(),
  }
}

async function routeTo({ node, nodeName, storageNetwork }: HolderContext, peer: string): Promise<Route> {
  const tested = await storageNetwork?.connect(peer)
  tested?.session.close()
  if (tested) return { local: tested.local, remote: tested.remote, port: mirrorPort }
  const known = node.networkAccess.nodes().map(peerOf)
  const addressesOf = (name: string): Address[] => known.find((one) => one?.name === name)?.outerAddresses ?? []
  const assigned = Object.values(networkInterfaces()).flatMap((list = []) => list.flatMap(({ cidr }) => cidr ?? []))
  const route = chooseRoute({ own: addressesOf(nodeName), peer: addressesOf(peer) }, assigned)
  if (route) return route
  throw new Error(`nodes ${nodeName} and ${peer} have no addresses at which they can reach each other; see --node-ip`)
}
