import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import type { Duplex } from 'node:stream'
import { json } from 'node:stream/consumers'
import { type ApiTunnel, apiAddressOf, loadApiTunnel, loadProfileReader } from '../../feature/network/connect/index.ts'
import { provenText, signWith } from '../../feature/operations/dashboard/index.ts'
import { CommandError } from '../../framework/command.ts'
import { connectFailure } from '../remote/connection.ts'
import { endpointOf } from '../remote/endpoint.ts'
import { Section } from '../remote/kubeconfig.ts'
import type { Environment } from '../remote/kubeconfig-files.ts'

/** One session with the cluster of a profile. Its methods reject with CommandError. */
export interface Upstream {
  /** A TLS connection that is authenticated with the user's certificate. `port` is one of `apiPorts`. */
  api(port: number): Promise<Duplex>
  /** Resolves when a node has accepted the profile. */
  ready(): Promise<void>
  dashboard(): Promise<Duplex>
  /** Starts a session of the dashboard with the user's certificate, and returns its secret. */
  signIn(): Promise<string>
  close(): Promise<void>
}

const timeoutMs = 30_000

export async function openUpstream(file: string, env: Environment, context?: string): Promise<Upstream> {
  const profile = await (await loadProfileReader()).readProfile(file, context)
  const { certificate, keyPem, apis } = profile
  const address = apiAddressOf(apis[0]?.cluster.server)
  if (!address) throw new CommandError(`${file} lacks the cluster's address: use the original profile`)
  const tunnel: ApiTunnel = await (await loadApiTunnel()).openApiTunnel({ ...profile, path: file }, address, env)
  const dashboard = (): Promise<Duplex> => tunnel.dial(AbortSignal.timeout(timeoutMs), { type: 'dashboard' })
  const post = async (path: string, body: object): Promise<Record<string, string>> => {
    const socket = await dashboard()
    try {
      const headers = { host: '127.0.0.1', 'content-type': 'application/json' }
      const signal = AbortSignal.timeout(timeoutMs)
      const sent = request({ createConnection: () => socket, method: 'POST', path, headers, signal })
      const [response] = (await once(sent.on('error', () => {}).end(JSON.stringify(body)), 'response')) as [
        IncomingMessage,
      ]
      const fields = (await json(response)) as Record<string, string>
      if (response.statusCode !== 200) throw new CommandError(`the dashboard refused the sign-in: ${fields.message}`)
      return fields
    } finally {
      socket.destroy()
    }
  }
  return {
    async api(port) {
      const cluster = apis.find((one) => apiAddressOf(one.cluster.server)?.port === port)?.cluster
      if (!cluster) throw new CommandError('this profile has no such context: create a new one with skein user add')
      const signal = AbortSignal.timeout(timeoutMs)
      const socket = await tunnel.dial(signal, { type: 'tcp', ...address, port })
      try {
        const credentials = { cert: certificate, key: keyPem, headers: {}, expiresMs: Infinity }
        const secured = await endpointOf(new Section(file, 'cluster', cluster), env).secure(socket, credentials, signal)
        return secured.on('close', () => socket.destroy())
      } catch (error) {
        socket.destroy()
        throw connectFailure(file, error)
      }
    },
    ready: async () => void (await tunnel.dial(AbortSignal.timeout(timeoutMs))).destroy(),
    dashboard,
    async signIn() {
      const { challenge = '' } = await post('/session/challenge', {})
      // The request has no Origin header.
      const signature = await signWith(keyPem, provenText('', challenge))
      return (await post('/session', { certificate, challenge, signature })).secret!
    },
    close: () => tunnel.close(),
  }
}

/** Passes bytes both ways, until the local side has closed. */
export function forward(local: Duplex, remote: Duplex): void {
  if (local.destroyed) return void remote.destroy()
  local.on('close', () => remote.destroy())
  remote.on('error', () => local.destroy()).on('close', () => local.end())
  local.pipe(remote).pipe(local)
}
