import { lookup } from 'node:dns/promises'
import { addAbortListener, once } from 'node:events'
import { connect, isIP, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import { hostCas } from './host-cas.ts'

const attemptDelayMs = 300

/** Connects to any address of a host. */
export async function dial(host: string, port: number, signal: AbortSignal): Promise<Socket> {
  // A lookup cannot be cancelled.
  const aborted = Promise.withResolvers<never>()
  using _ = addAbortListener(signal, () => aborted.reject(signal.reason))
  const addresses = (await Promise.race([lookup(host, { all: true }), aborted.promise])).map(({ address }) => address)
  return raceConnections(addresses, (address) => connect({ host: address, port }), signal)
}

/**
 * Happy Eyeballs (RFC 8305). Bun's own version cancels each attempt but the last after 500 ms, so on a satellite or
 * congested line without IPv6 it never reaches a server that has both kinds of address.
 */
export async function raceConnections(
  addresses: readonly string[],
  open: (address: string) => Socket,
  signal: AbortSignal,
): Promise<Socket> {
  const decided = new AbortController()
  const options = { signal: AbortSignal.any([signal, decided.signal]) }
  const sockets = new Set<Socket>()
  const attempt = async (address: string, turn: number): Promise<Socket> => {
    await sleep(turn * attemptDelayMs, undefined, options)
    const socket = open(address).on('error', () => {})
    sockets.add(socket)
    await once(socket, 'connect', options)
    return socket
  }
  const families = [...Map.groupBy(addresses, (address) => isIP(address)).values()]
  try {
    const winner = await Promise.any(
      families.flatMap((family, first) => family.map((address, at) => attempt(address, first + at * families.length))),
    )
    sockets.delete(winner)
    return winner
  } catch (error) {
    throw (error as AggregateError).errors[0]
  } finally {
    decided.abort()
    for (const socket of sockets) socket.destroy()
  }
}

/** Starts TLS on a connection. Like containerd, it trusts the CAs of the operating system. */
export async function secure(socket: Socket, host: string, signal: AbortSignal): Promise<Socket> {
  const secured = connectTls({ socket, host, ca: hostCas(), servername: isIP(host) ? undefined : host }).on(
    'error',
    () => {},
  )
  await once(secured, 'secureConnect', { signal })
  return secured
}
