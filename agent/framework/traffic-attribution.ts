/**
 * The kernel counts a node's traffic, but it cannot tell what an encrypted link carries or why a host opens a TCP connection.
 * Components declare that here, and the traffic feature divides the kernel's counts accordingly.
 */
import { within } from '../../mesh/clock/deadline.ts'
import type { Channel, Links, PeerKey, Protocol } from '../../mesh/link/links.ts'
import type { Tunnel, Tunnels } from '../../mesh/tunnel/tunnels.ts'
import { BulkTransfers, type PaceFor } from './bulk/bulk-transfers.ts'
import { paceTunnel } from './bulk/paced-tunnel.ts'

/** What links carry besides control traffic. */
export type CarriedPurpose = 'pods' | TransferPurpose
/** What the host's own TCP connections are opened for. Upgrades count as images. */
export type TransferPurpose = 'images' | 'backups'

/** Payload that the link to one peer has carried. */
export interface Carried {
  peer: PeerKey
  purpose: CarriedPurpose
  sentBytes: number
  receivedBytes: number
  /** Sent and received. */
  messages: number
}

/** Runs a transfer to or from a server outside the cluster, so that its traffic is attributed. */
export type RunTransfer = <T>(transfer: (paceFor?: PaceFor) => Promise<T>) => Promise<T>

/** A transfer does not wait longer than this for the counters to be read. */
const readTimeoutMs = 1000

export class TrafficAttribution {
  readonly bulk = new BulkTransfers()
  #readCounters: (() => Promise<unknown>) | undefined
  /** At most one entry per peer and purpose. */
  #carried = new Map<string, Carried>()
  readonly #transfers = { images: 0, backups: 0 }

  /** The purpose of the transfers in progress. If both kinds run, images count, since they are usually larger. */
  get transferPurpose(): TransferPurpose | undefined {
    if (this.#transfers.images > 0) return 'images'
    return this.#transfers.backups > 0 ? 'backups' : undefined
  }

  /** Calls `readCounters` just before `transferPurpose` may change, until the returned function is called. */
  beforePurposeChanges(readCounters: () => Promise<unknown>): () => void {
    this.#readCounters = readCounters
    return () => {
      this.#readCounters = undefined
    }
  }

  transfers(purpose: TransferPurpose): RunTransfer {
    const read = () =>
      within(readTimeoutMs, this.#readCounters?.() ?? Promise.resolve(), () => new Error('late')).catch(() => {
        // Some bytes get the wrong purpose, which is no reason to fail the transfer.
      })
    return async (transfer) => {
      if (this.#transfers[purpose] === 0) await read()
      this.#transfers[purpose]++
      try {
        return await transfer((host) => this.bulk.paceFor(host))
      } finally {
        // The read takes the purpose when it is called, so the transfer's caller need not wait for it.
        if (this.#transfers[purpose] === 1) void read()
        this.#transfers[purpose]--
      }
    }
  }

  /** Returns what links have carried since the last call. */
  takeCarried(): Carried[] {
    const carried = [...this.#carried.values()]
    this.#carried = new Map()
    return carried
  }

  /**
   * The same tunnels, with the bytes of those that are opened or accepted through the result counted for a purpose. Bulk transfers
   * between sites are also paced.
   */
  tunnels(inner: Tunnels, purpose: CarriedPurpose): Tunnels {
    const counted = (tunnel: Tunnel, peer: PeerKey): Tunnel => {
      const [write, push] = [tunnel._write.bind(tunnel), tunnel.push.bind(tunnel)]
      tunnel._write = (data, callback) => {
        this.#count(peer, purpose, (data as Uint8Array).byteLength, 0)
        write(data, callback)
      }
      tunnel.push = (data) => {
        if (data !== null) this.#count(peer, purpose, 0, (data as Uint8Array).byteLength)
        return push(data)
      }
      const { policy } = this.bulk
      if (purpose !== 'pods' && policy?.isRemotePeer(peer)) paceTunnel(tunnel, peer, policy)
      return tunnel
    }
    return {
      open: async (peer, request, deadlineMs) => counted(await inner.open(peer, request, deadlineMs), peer),
      accept: (name, take, roles) =>
        inner.accept(name, (tunnel, request, peer) => take(counted(tunnel, peer), request, peer), roles),
    }
  }

  /** The same links, with the messages of the protocols that are served through the result counted for a purpose. */
  links(inner: Links, purpose: CarriedPurpose): Links {
    const serve = (protocol: Protocol) => inner.serve(this.#countedProtocol(protocol, purpose))
    return forwarding(inner, { serve })
  }

  #countedProtocol(protocol: Protocol, purpose: CarriedPurpose): Protocol {
    const opened = (channel: Channel) => {
      const send = (message: Uint8Array, ...more: []) => {
        this.#count(channel.peer, purpose, message.byteLength, 0)
        return channel.send(message, ...more)
      }
      const handlers = protocol.opened(forwarding(channel, { send }))
      const received = (message: Uint8Array) => {
        this.#count(channel.peer, purpose, 0, message.byteLength)
        handlers.received(message)
      }
      return forwarding(handlers, { received })
    }
    return { ...protocol, opened }
  }

  #count(peer: PeerKey, purpose: CarriedPurpose, sentBytes: number, receivedBytes: number): void {
    const key = purpose + peer
    const carried = this.#carried.get(key) ?? { peer, purpose, sentBytes: 0, receivedBytes: 0, messages: 0 }
    if (carried.messages === 0) this.#carried.set(key, carried)
    carried.sentBytes += sentBytes
    carried.receivedBytes += receivedBytes
    carried.messages++
  }
}

/** An object that has the given members, and forwards all others to `target`, which may have private fields. */
function forwarding<T extends object>(target: T, replaced: Partial<T>): T {
  return new Proxy(target, {
    get(_, name) {
      const value = Reflect.get(name in replaced ? replaced : target, name)
      return typeof value === 'function' ? value.bind(target) : value
    },
  })
}
