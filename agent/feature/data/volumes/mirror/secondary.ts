/** The peer's answers to its primary. Call them under the lock. */
import { isIPv4 } from 'node:net'
import { acceptsOffer, descendsFrom, hasDiverged } from './decisions.ts'
import { mirrorPorts } from './endpoints.ts'
import type { MirrorResponse, Offer } from './peer-rpc.ts'
import type { Side } from './side.ts'

/** DRBD's generation of metadata that has never been connected. */
const justCreated = '4'

export async function answerOffer(side: Side, from: string, offer: Offer): Promise<'accepted' | 'diverged'> {
  const { drbd, held, state, device } = side
  const { name } = side.node
  const { local, remote, port } = offer.endpoints
  if (!acceptsOffer(state, { name, diskEpoch: held.image.record.epoch, device }, { from, epoch: offer.epoch }))
    throw new Error(`node ${name} is not the mirror of node ${from} in epoch ${offer.epoch}`)
  if (!isIPv4(local) || !isIPv4(remote) || port !== mirrorPorts[0] + state.mirror!.slot)
    throw new Error('the offer has invalid addresses')
  if (device.disk === 'failed') throw new Error(`node ${name} has a disk error`)
  if (drbd.imageBytes < offer.sizeBytes) throw new Error(`the image on node ${name} has not grown yet`)
  await side.disconnect()
  const own = await drbd.generations()
  if (hasDiverged(side.device, own, offer.generations) && !offer.discarded?.includes(own.current)) return 'diverged'
  await side.write({ ticket: crypto.randomUUID(), aloneEpoch: undefined, forcedEpoch: undefined })
  // DRBD would refuse to add to half a resync from another primary.
  const isUnrelated = own.current !== justCreated && !descendsFrom(offer.generations, own)
  if (isUnrelated || side.note.needsFullResync) {
    await drbd.down()
    await drbd.createMetadata('empty')
    await side.write({ needsFullResync: undefined })
    await side.attach()
  }
  await side.connect(from, { local, remote, port }, offer.secret)
  return 'accepted'
}

export async function answerTicket(side: Side, from: string, returned: string | undefined): Promise<MirrorResponse> {
  const { device, note } = side
  if (device.disk === 'failed') throw new Error(`node ${side.node.name} has a disk error`)
  if (returned !== undefined && returned === note.ticket && from === note.peer && !note.needsFullResync) {
    await side.drbd.flushImage()
    await side.write({ ticket: undefined })
  }
  return { ticket: side.note.ticket }
}
