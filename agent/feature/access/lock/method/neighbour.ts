import { within } from '../../../../../mesh/clock/deadline.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { watchAddresses } from '../../../../../mesh/swarm/address-watch.ts'
import { multicastPort } from '../../../../../mesh/swarm/lan/multicast.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { isPodLink } from '../../../../network/netlink/device-names.ts'
import type { HeldShare } from '../state/held-shares.ts'
import { type LanSocket, lanNetworks, openLanSocket } from './lan-socket.ts'
import { createRequest, requesterOf, responseTo } from './neighbour-messages.ts'
import { type BootKeys, unwrap } from './wrapping.ts'

const repeatMs = 500
const timeoutMs = 4000
/** Further requests are dropped. */
const maxResponsesPerSecond = 200

/** Asks the local networks for the share that unwraps a slot, and returns the disk key. */
export async function askNeighbours(keys: BootKeys, wrapped: string): Promise<Buffer> {
  const request = createRequest(keys)
  const { promise, resolve } = Promise.withResolvers<Buffer>()
  const received = (datagram: Buffer) => {
    const share = request.shareIn(datagram)
    const diskKey = share && unwrap(share, wrapped)
    if (diskKey) resolve(diskKey)
  }
  const opened = await Promise.allSettled(lanNetworks().map((network) => openLanSocket(network, received)))
  const sockets = opened.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
  if (sockets.length === 0) throw new Error('this server has no IPv4 address on a local network')
  const send = () => {
    for (const socket of sockets) socket.send(request.datagram)
  }
  const timer = setInterval(send, repeatMs)
  try {
    send()
    return await within(
      timeoutMs,
      promise,
      () => new Error(`no response on the local network (multicast to UDP port ${multicastPort})`),
    )
  } finally {
    clearInterval(timer)
    for (const socket of sockets) socket[Symbol.dispose]()
  }
}

/** Gives neighbours their shares. It needs nothing from the encrypted data, so it also runs while this node is locked. */
export function serveNeighbours(shareOf: (bootKey: Buffer) => HeldShare | undefined, log: Logger): AsyncDisposable {
  const sockets: LanSocket[] = []
  const close = () => {
    for (const socket of sockets.splice(0)) socket[Symbol.dispose]()
  }
  const respond = (datagram: Buffer, socket: LanSocket) => {
    const bootKey = requesterOf(datagram)
    const held = bootKey && shareOf(bootKey)
    if (!held || !hasRoom()) return
    const response = responseTo(datagram, Buffer.from(held.share, 'hex'))
    if (response) socket.send(response)
  }
  let [second, count] = [0, 0]
  const hasRoom = () => {
    const now = Math.floor(performance.now() / 1000)
    if (now !== second) [second, count] = [now, 0]
    return ++count <= maxResponsesPerSecond
  }
  const listener = new Reconciler({
    async reconcile() {
      close()
      const opening = lanNetworks().map(async (network) => sockets.push(await openLanSocket(network, respond)))
      for (const result of await Promise.allSettled(opening)) if (result.status === 'rejected') throw result.reason
    },
    failed: ({ message }) => log.warn('cannot listen for locked neighbours', { error: message }),
    retry: { firstMs: 1000, maxMs: 600_000 },
  })
  const unwatch = watchAddresses(
    () => listener.wake(),
    (name) => !isPodLink(name),
  )
  listener.wake()
  return {
    async [Symbol.asyncDispose]() {
      unwatch()
      await listener.stop()
      close()
    },
  }
}
