/** Connects mirrored volumes to the node. Nothing is loaded, unpacked or started until the node holds one. */
import { networkInterfaces } from 'node:os'
import { KeyedMutex } from '../../../../../mesh/concurrency/keyed-mutex.ts'
import { peerOf } from '../../../../network/inter-node/peer.ts'
import { NftProgram, packedNft } from '../../../../network/nftables/nft-program.ts'
import { type DrbdPrograms, unpackDrbd } from '../../../../payload/drbd-programs.ts'
import type { HolderContext, HolderPlugin } from '../holder/plugin.ts'
import { Drbd } from './drbd.ts'
import { chooseEndpoints, type Endpoints, mirrorPorts } from './endpoints.ts'
import { followEvents } from './events.ts'
import { loadModule, tryLoadModule } from './host.ts'
import { readMetadata } from './metadata.ts'
import { MirroredVolume } from './mirrored-volume.ts'
import { forceMirrorCall, mirrorCall } from './peer-rpc.ts'
import { PortGuard } from './port-guard.ts'
import { removeDevices } from './removal.ts'
import { type MirrorNode, noteOf } from './side.ts'

export function startMirrors(context: HolderContext): HolderPlugin {
  const { nodeName, peers, images, log } = context
  const volumes = new Map<string, MirroredVolume>()
  const mutex = new KeyedMutex()
  let programs: DrbdPrograms | undefined
  let guard: PortGuard | undefined
  let stopEvents: (() => Promise<void>) | undefined
  const changed = (): void => {
    for (const [name, volume] of volumes) {
      if (volume.isStopped && !volume.layer.isUp) volumes.delete(name)
      else volume.deviceChanged()
    }
  }
  const prepare = async (): Promise<DrbdPrograms> => {
    const { payload, directory } = context.node
    if (programs) return programs
    if (!payload) throw new Error("this node runs without the bundled programs, so it lacks DRBD's tools")
    await loadModule()
    programs = await unpackDrbd(payload, directory.worker)
    stopEvents = followEvents(programs.drbdsetup, changed, log)
    return programs
  }
  const node: MirrorNode = {
    name: nodeName,
    images,
    deviceOf: async (image) => new Drbd(await mutex.run('host', prepare), await image.attach(), image.directory),
    lacksDrbd: async () => !(await tryLoadModule()),
    readMetadata,
    async ask(to, volume, message) {
      const member = peers.members().find(({ name }) => name === to)
      if (!member) throw new Error(`node ${to} has left the cluster`)
      return mirrorCall.ask(peers.tunnels, member.key, { ...message, volume })
    },
    endpointsTo: (peer, slot) => endpointsTo(context, peer, slot),
    networkTo: (peer) => context.storageNetwork?.networkTo(peer),
    async guardPorts() {
      const { payload, networkAccess } = context.node
      const all = images.list().flatMap((image) => noteOf(image).endpoints ?? [])
      guard ??= new PortGuard(new NftProgram(payload && packedNft(payload)), log)
      await guard.set(all)
      networkAccess.admit(
        'mirrors',
        all.map(({ local, port }) => ({ destination: local, protocol: 'tcp', port })),
      )
    },
  }
  const volumeNamed = (name: string): MirroredVolume => {
    const volume = volumes.get(name)
    if (!volume || volume.isStopped) throw new Error(`node ${nodeName} holds no mirror of ${name}`)
    return volume
  }
  mirrorCall.serve(peers.tunnels, async ({ volume, ...message }, from) =>
    volumeNamed(volume).answer(peers.members().find(({ key }) => key === from)?.name ?? '', message),
  )
  forceMirrorCall.serve(peers.tunnels, async ({ volume }) => volumeNamed(volume).force())
  return {
    hold(held) {
      // Forgets the volumes that have left.
      changed()
      const volume = new MirroredVolume(node, held)
      volumes.set(held.name, volume)
      return volume
    },
    releaseOrphan: (image) => removeDevices(context.node.directory.worker, image.directory),
    async stop() {
      await Promise.all([stopEvents?.(), guard?.stop()])
    },
  }
}

async function endpointsTo(context: HolderContext, peer: string, slot: number): Promise<Endpoints> {
  const { node, nodeName, storageNetwork } = context
  const tested = await storageNetwork?.connect(peer)
  tested?.session.close()
  if (tested) return { local: tested.local, remote: tested.remote, port: mirrorPorts[0] + slot }
  const known = node.networkAccess.nodes().map(peerOf)
  const addressesOf = (name: string) => known.find((one) => one?.name === name)?.outerAddresses ?? []
  const assigned = Object.values(networkInterfaces()).flatMap((list = []) => list.flatMap(({ cidr }) => cidr ?? []))
  const endpoints = chooseEndpoints({ own: addressesOf(nodeName), peer: addressesOf(peer) }, assigned, slot)
  if (endpoints) return endpoints
  throw new Error(
    `nodes ${nodeName} and ${peer} need private IPv4 addresses, because mirror traffic is not encrypted; see --node-ip`,
  )
}
