// Every use of HyperDHT's private members and files. The test beside this file checks them against the package.
import { randomInt } from 'node:crypto'
import type { NoiseKeyPair } from '@hyperswarm/secret-stream'
import type HyperDHT from 'hyperdht'
import type { Address, Reply, Server } from 'hyperdht'
import Holepuncher from 'hyperdht/lib/holepuncher.js'
import Persistent from 'hyperdht/lib/persistent.js'
import type { UDXStream } from '../../udx/stream.ts'

export { default as NoiseWrap, type NoisePayload } from 'hyperdht/lib/noise-wrap.js'
export { default as Plugin } from 'hyperdht/lib/plugin.js'

export const commands = { peerHandshake: 0, findPeer: 2, mutablePut: 6, immutablePut: 8 }
export const firewall = { unknown: 0, open: 1, random: 3 }
/** The mode, in the second byte of a handshake's value, with which a dial begins. */
export const fromClient = 0

interface Internals {
  rawStreams: Iterable<UDXStream>
  _requestAnnounce(...request: unknown[]): Promise<Reply>
  _requestUnannounce(...request: unknown[]): Promise<Reply>
}

const internalsOf = (node: HyperDHT): Internals => node as unknown as Internals

export function rawStreamsOf(node: HyperDHT): UDXStream[] {
  return [...internalsOf(node).rawStreams]
}

/** Writes a record at the one DHT node that has sent `reply`. */
export function announceAt(
  node: HyperDHT,
  keyPair: NoiseKeyPair,
  target: Buffer,
  { token, from }: Reply,
  homes: Address[],
): Promise<Reply> {
  return internalsOf(node)._requestAnnounce(keyPair, node, target, token, from, homes, Persistent.signAnnounce, 0)
}

export function unannounceAt(
  node: HyperDHT,
  keyPair: NoiseKeyPair,
  target: Buffer,
  { token, from }: Reply,
): Promise<Reply> {
  return internalsOf(node)._requestUnannounce(keyPair, node, target, token, from, Persistent.signUnannounce)
}

/** Makes a server use another announcer, which gets the encoded record of the server's own. Call it before `listen`. */
export function replaceAnnouncer(server: Server, announcer: { record?: Buffer; stop(): Promise<void> }): void {
  Object.defineProperty(server, '_announcer', {
    get: () => announcer,
    set: (own: { record: Buffer } | null) => {
      announcer.record ??= own?.record
    },
  })
}

/**
 * The peer opens 256 of about 64,500 ports, so each probe hits with a chance of 0.4 %, and the burst with 99.3 %. The slow
 * probes are for a peer whose NAT is further away than the low TTL with which it opens its ports at first.
 */
const probes = { burst: 1250, slow: 750 }
const [tickMs, probesPerBurstTick] = [20, 10]
/** Each punch from behind a NAT with random ports holds 256 sockets. */
const maxParallelPunches = 4
const probe = Buffer.of(0)

interface Puncher {
  isInitiator: boolean
  remoteFirewall: number
  nat: { firewall: number }
  punching: boolean
  socket: { trySend(datagram: Buffer, port: number, host: string): void }
  _sleeper: { pause(ms: number): Promise<void> }
  _autoDestroy(): void
  onabort(): void
  destroy(): void
}

async function probeRandomPorts(this: Puncher, { host }: Address): Promise<void> {
  for (let sent = 1; this.punching && sent <= probes.burst + probes.slow; sent++) {
    this.socket.trySend(probe, randomInt(1024, 65_536), host)
    if (sent > probes.burst || sent % probesPerBurstTick === 0) await this._sleeper.pause(tickMs)
  }
  this._autoDestroy()
}

/**
 * HyperDHT punches a NAT with random ports at 50 probes a second, towards one peer at a time and once in 20 s. A site that
 * has changed to LTE then needs a minute for three peers. This sends about as many probes in a tenth of the time.
 */
export function speedUpRandomPunches(node: HyperDHT): void {
  Object.assign(Holepuncher.prototype, { _randomProbes: probeRandomPorts })
  Object.assign(node, { _randomPunchLimit: maxParallelPunches, _randomPunchInterval: 0 })
}

const puncher = Holepuncher.prototype as Puncher
const { destroy } = puncher

/**
 * HyperDHT destroys the puncher before it reports two NATs with random ports. The puncher's `onabort` then closes the
 * connection first, with the general HOLEPUNCH_ABORTED. This lets the specific error through.
 */
export function keepPunchErrors(): void {
  puncher.destroy = function () {
    if (this.isInitiator && this.remoteFirewall === firewall.random && this.nat.firewall === firewall.random)
      this.onabort = () => {}
    destroy.call(this)
  }
}
