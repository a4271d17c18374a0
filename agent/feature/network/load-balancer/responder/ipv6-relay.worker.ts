/** The relays in a thread of their own: clients' traffic does not go through the main loop. */
import { addressOf } from '../../../../network/address/address.ts'
import { RouteNetlink } from '../../../../network/netlink/route.ts'
import { type Ipv6Relay, type OpenRelay, openRelay } from './ipv6-relay.ts'

declare const self: Worker

/** After `drain`, another process takes the ports and addresses, and this thread ends with its last connection. */
export type RelayOrder = Ipv6Relay[] | 'drain'

/** The relays that could not be opened. */
export type RelayErrors = [address: string, endpoint: string, reason: string][]

/**
 * The addresses are on `lo`, so the kernel answers no neighbour solicitation for them. They expire after this time if
 * the responder is killed.
 */
const lifetimeSeconds = 60
const loopback = 1

const netlink = new RouteNetlink()
const open = new Map<string, OpenRelay>()
let addresses = new Set<string>()
let last = Promise.resolve()

const onLoopback = (address: string) => ({ link: loopback, address: addressOf(address), prefixLength: 128 })

/** The main thread repeats its command every few seconds. */
self.onmessage = ({ data }: MessageEvent<RelayOrder | 'stop'>) => {
  last = last.then(async () => {
    if (data === 'drain') {
      await Promise.all(open.values().map((relay) => relay.drain()))
      return self.postMessage('stopped')
    }
    const faults = await serve(data === 'stop' ? [] : data)
    if (data === 'stop') netlink.close()
    self.postMessage(data === 'stop' ? 'stopped' : faults)
  })
}

async function serve(relays: Ipv6Relay[]): Promise<RelayErrors> {
  const wanted = new Map(relays.map((relay) => [JSON.stringify(relay), relay]))
  for (const [id, relay] of open) {
    if (wanted.has(id)) continue
    relay.close()
    open.delete(id)
  }
  const faults: RelayErrors = []
  const before = addresses
  addresses = new Set()
  for (const [id, relay] of wanted) {
    const { address, protocol, port } = relay
    try {
      if (!addresses.has(address)) netlink.lendAddress(onLoopback(address), lifetimeSeconds)
      addresses.add(address)
      if (!open.has(id)) open.set(id, await openRelay(relay))
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException
      const why =
        code === 'EADDRINUSE'
          ? 'another program listens on the port at all addresses; stop it, or choose another port'
          : message
      faults.push([address, `${protocol.toUpperCase()} [${address}]:${port}`, why])
    }
  }
  for (const address of before.difference(addresses)) netlink.removeAddress(onLoopback(address))
  return faults
}
