/**
 * A separate network for replication inside a site. The nodes agree on addresses and single-use keys over their link, and the data
 * then takes its own TCP connection. Nothing falls back to the link, because that would hide a broken storage network.
 */
import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { networkInterfaces } from 'node:os'
import NoiseSecretStream from '@hyperswarm/secret-stream'
import { within } from '../../../../../mesh/clock/deadline.ts'
import { UnknownPurposeError } from '../../../../../mesh/tunnel/refusal.ts'
import { SocketSession } from '../../../../../mesh/tunnel/socket-session.ts'
import type { Tunnel } from '../../../../../mesh/tunnel/tunnels.ts'
import { PeerCall, type Peers } from '../../../../framework/peer-rpc.ts'
import { ownAddressIn } from './address.ts'

export const storagePort = 28999
const connectMs = 10_000
/** Connections without a handshake. The oldest gives way, so strangers cannot keep a peer out. */
const maxStrangers = 32

/** `publicKey` may open one connection within `connectMs`. */
const invitationCall = new PeerCall<{ network: string; publicKey: string }, { address: string; publicKey: string }>(
  'volume-storage-network',
  connectMs,
)

export interface StorageNetworkParts {
  nodeName: string
  peers: Pick<Peers, 'tunnels' | 'members'>
  /** A node's `--storage-network`. */
  settingOf(node: string): string | undefined
  siteOf(node: string): string | undefined
  /** Lets peers reach this address through the host's firewall. */
  admit(address: string): void
}

export interface StorageConnection {
  local: string
  remote: string
  session: SocketSession
}

export class StorageNetwork {
  /** Takes the tunnels that peers open. */
  accept: ((tunnel: Tunnel, peer: string) => void) | undefined
  readonly #keyPair = NoiseSecretStream.keyPair()
  /** The member for each invited key. */
  readonly #invited = new Map<string, string>()
  readonly #strangers = new Set<SocketSession>()
  #listener: { address: string; server: Server; listening: Promise<unknown> } | undefined

  constructor(private readonly parts: StorageNetworkParts) {
    invitationCall.serve(parts.peers.tunnels, async ({ network, publicKey }, peer) => {
      const own = parts.settingOf(parts.nodeName) ?? network
      if (own !== network)
        throw new Error(`${parts.nodeName} has --storage-network ${own}, not ${network}; give both servers the same`)
      const address = this.#ownAddress(network)
      await this.#listen(address)
      this.#invited.set(publicKey, peer)
      setTimeout(() => this.#invited.delete(publicKey), connectMs).unref()
      return { address, publicKey: this.#keyPair.publicKey.toString('hex') }
    })
  }

  /** The setting of either node counts, so it can be rolled out one node at a time. Other sites are reached over the link. */
  networkTo(node: string): string | undefined {
    const { nodeName, settingOf, siteOf } = this.parts
    return siteOf(node) === siteOf(nodeName) ? (settingOf(nodeName) ?? settingOf(node)) : undefined
  }

  /** Undefined if the two nodes have no storage network. Throws the cause if it does not work. */
  async connect(node: string): Promise<StorageConnection | undefined> {
    const network = this.networkTo(node)
    if (network === undefined) return undefined
    const local = this.#ownAddress(network)
    const keyPair = NoiseSecretStream.keyPair()
    const { address: remote, publicKey } = await this.#invitation(node, network, keyPair.publicKey)
    const socket = connect({ host: remote, port: storagePort, localAddress: local })
    const session = new SocketSession(socket, { keyPair, remotePublicKey: Buffer.from(publicKey, 'hex') })
    try {
      await within(connectMs, session.peerKey, () => new Error('no response'))
      return { local, remote, session }
    } catch (error) {
      session.close()
      throw new Error(
        `the storage network does not reach ${node} at ${remote} (${(error as Error).message}); check its cables, and allow TCP port ${storagePort}`,
      )
    }
  }

  stop(): void {
    this.#listener?.server.close()
    for (const session of this.#strangers) session.close()
  }

  async #invitation(node: string, network: string, key: Buffer): Promise<{ address: string; publicKey: string }> {
    const { tunnels, members } = this.parts.peers
    const member = members().find(({ name }) => name === node)
    if (!member) throw new Error(`${node} is not a member of the cluster`)
    return invitationCall.ask(tunnels, member.key, { network, publicKey: key.toString('hex') }).catch((error) => {
      if (!(error instanceof UnknownPurposeError)) throw error
      throw new Error(`${node} cannot use a storage network yet, because it is starting`)
    })
  }

  #ownAddress(network: string): string {
    const address = ownAddressIn(network, networkInterfaces())
    if (address === undefined)
      throw new Error(`${this.parts.nodeName} has no working interface in the storage network ${network}`)
    return address
  }

  async #listen(address: string): Promise<void> {
    if (this.#listener?.address !== address) {
      this.#listener?.server.close()
      const server = createServer((socket) => void this.#take(socket)).listen(storagePort, address)
      this.#listener = { address, server, listening: once(server, 'listening') }
      server.on('error', () => {
        server.close()
        if (this.#listener?.server === server) this.#listener = undefined
      })
      this.parts.admit(address)
    }
    await this.#listener.listening
  }

  async #take(socket: Socket): Promise<void> {
    const session = new SocketSession(socket, { keyPair: this.#keyPair })
    this.#strangers.add(session)
    if (this.#strangers.size > maxStrangers) this.#strangers.values().next().value?.close()
    try {
      const handshake = within(connectMs, session.peerKey, () => new Error('no handshake'))
      const key = await handshake.finally(() => this.#strangers.delete(session))
      const peer = this.#invited.get(key)
      this.#invited.delete(key)
      if (peer === undefined || !this.accept) return session.close()
      this.accept(await session.accept(), peer)
    } catch {
      // A stranger, or a peer that only tested the network. The sender reports any other failure.
      session.close()
    }
  }
}
