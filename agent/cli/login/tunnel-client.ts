/** Finds a login's tunnel, and starts it if it is not running. */
import { once } from 'node:events'
import { realpathSync } from 'node:fs'
import { dirname } from 'node:path'
import { connect, type TLSSocket } from 'node:tls'
import { printable } from '../../../mesh/logger/printable.ts'
import { startProgram } from '../../../mesh/program/program.ts'
import { CommandError } from '../../framework/command.ts'
import { release } from '../../framework/release.ts'
import type { Environment } from '../remote/kubeconfig-files.ts'
import { controlServerName, type LocalIdentity, readIdentity } from './stored-login.ts'

/** The one byte that a client sends on a control connection. */
export const controlRequests = { ready: 'r', dashboard: 'd' } as const
/** Sent as JSON. The client may be of another release, so fields are only added. */
export interface ControlResponse {
  error?: string
  link?: string
}

export interface Reached extends ControlResponse {
  /** Differs from the requested port if another program has that one. */
  port: number
  identity: LocalIdentity
}

const maxPorts = 8
const handshakeTimeoutMs = 5000
const responseTimeoutMs = 60_000

/** `server`: the URL in a login's cluster entry. */
export function portOfServer(server: unknown): number {
  const url = URL.parse(String(server))
  if (url?.hostname === '127.0.0.1' && url.port) return Number(url.port)
  throw new CommandError("a login's server must be https://127.0.0.1:PORT: run skein logout, and log in again")
}

/** The command line that runs skein. A link in the PATH is preferred, because it survives an upgrade by a package manager. */
export function ownProgram(env: Environment): string[] {
  if (release.commit === 'source') return [process.execPath, Bun.main]
  const inPath = Bun.which('skein', { PATH: env.PATH })
  return [inPath && realpathSync(inPath) === realpathSync(process.execPath) ? inPath : process.execPath]
}

/**
 * Sends one of `controlRequests`. Concurrent callers need no lock: they try the same ports in the same order, and only
 * one of their processes can listen on a port.
 */
export async function askTunnel(
  file: string,
  firstPort: number,
  request: string,
  start: (port: number) => Promise<void>,
): Promise<Reached> {
  const identity = await readIdentity(file)
  for (let port = firstPort; port < firstPort + maxPorts; port++) {
    const socket = (await dial(port, identity)) ?? (await start(port).then(() => dial(port, identity)))
    if (!socket) continue
    socket.setTimeout(responseTimeoutMs, () => socket.destroy()).write(request)
    const response: ControlResponse = await Array.fromAsync(socket)
      .then((chunks) => JSON.parse(Buffer.concat(chunks).toString()))
      .catch(() => ({ error: 'the tunnel has stopped: try again' }))
    if (response.error !== undefined) throw new CommandError(printable(response.error))
    return { ...response, port, identity }
  }
  throw new CommandError(
    `the ports ${firstPort} to ${firstPort + maxPorts - 1} of 127.0.0.1 are all taken: run skein logout, and log in again`,
  )
}

/** Undefined unless the login's own tunnel listens there. */
async function dial(port: number, identity: LocalIdentity): Promise<TLSSocket | undefined> {
  const socket = connect({ ...identity, host: '127.0.0.1', port, servername: controlServerName }).on('error', () => {})
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(handshakeTimeoutMs) })
    return socket
  } catch {
    socket.destroy()
    return undefined
  }
}

/** Resolves when the new process listens, or has found the port taken. It inherits no pipe, because kubectl waits for those. */
export async function startTunnel(file: string, port: number, env: Environment): Promise<void> {
  const command = [...ownProgram(env), 'login', 'tunnel', file, '--port', `${port}`]
  const child = startProgram(command, { env, cwd: dirname(file), detached: true, windowsHide: true, stderr: 'pipe' })
  const { done } = await child.stdout.getReader().read()
  if (done) throw new CommandError(`the tunnel did not start: ${(await child.stderr.text()).trim()}`)
  child.unref()
}
