import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import type { Duplex } from 'node:stream'
import { OutboundError } from '../../../mesh/outbound/failure.ts'
import type { ClusterConnection, EntryChoice } from '../../framework/command/cluster-connection.ts'
import { CommandError } from '../../framework/command.ts'
import { credentialsOf } from './credentials.ts'
import { endpointOf } from './endpoint.ts'
import { selectContext, type Warn } from './kubeconfig.ts'
import { type Environment, kubeconfigFiles } from './kubeconfig-files.ts'
import { throughLogin } from './login-entry.ts'
import { ownCertificate } from './own-certificate.ts'
import { profileTunnel } from './profile.ts'

/**
 * Reaches the Kubernetes API as kubectl would. Each request has its own TLS connection, so none is lost on a stale one.
 * Bun's fetch is not used, because it has no deadline for connecting alone.
 */
export async function connectToCluster(
  selection: { kubeconfig?: string; context?: string; entry?: EntryChoice; warn?: Warn },
  env: Environment,
  connectTimeoutMs = 30_000,
): Promise<ClusterConnection> {
  const files = selection.kubeconfig === undefined ? kubeconfigFiles(env) : [selection.kubeconfig]
  if (files.length === 0) throw new CommandError('no kubeconfig was found: name one with --kubeconfig or KUBECONFIG')
  const selected = selectContext(files, selection.context, selection.warn)
  const context = throughLogin(selected)
  const endpoint = endpointOf(context.cluster, env)
  const { url } = endpoint
  const renew = () => credentialsOf(context.user, context.cluster, env)
  let latest = Promise.resolve(await renew())
  const tunnel = await profileTunnel(context, await latest, env, selection.entry)
  const name = `${selected.name} (${tunnel ? `the profile ${context.userFile.file}` : url.origin})`
  const pem = context.user.contents('client-certificate')
  const closed = new AbortController()
  return {
    name,
    namespace: context.namespace,
    server: url.href.replace(/\/$/, ''),
    profileNodes: tunnel?.nodeKeys,
    certificate: pem ? ownCertificate(context.user.file, context.name, pem) : undefined,
    async fetch(path, init = {}) {
      latest = latest.then((known) => (known.expiresMs > Date.now() ? known : renew()), renew)
      const credentials = await latest
      const signal = AbortSignal.any([closed.signal, init.signal ?? []].flat())
      const deadline = AbortSignal.any([signal, AbortSignal.timeout(connectTimeoutMs)])
      let socket: Duplex | undefined
      try {
        socket = await (tunnel ?? endpoint).dial(deadline)
        socket = await endpoint.secure(socket, credentials, deadline)
      } catch (error) {
        socket?.destroy()
        signal.throwIfAborted()
        throw connectFailure(name, error)
      }
      const lost = (error: unknown): never => {
        signal.throwIfAborted()
        throw new CommandError(
          `the connection to ${name} was lost (${codeOf(error)}): check the result before you try again`,
        )
      }
      // Like kubectl, it never sends a token without TLS.
      const { authorization: _token, ...withoutToken } = credentials.headers
      const identity = url.protocol === 'https:' ? credentials.headers : withoutToken
      const sent = request({
        createConnection: () => socket,
        method: init.method,
        path: url.pathname.replace(/\/$/, '') + path,
        headers: { host: url.host, 'user-agent': 'skein', ...identity, ...init.headers },
        signal,
      })
      // Once the response has begun, its body reports errors.
      sent
        .on('error', () => {})
        .on('close', () => socket.destroy())
        .end(init.body)
      const [message] = (await once(sent, 'response').catch(lost)) as [IncomingMessage]
      if (message.statusCode === 401) credentials.expiresMs = 0
      return responseOf(message, lost)
    },
    async close() {
      closed.abort(new CommandError(`the connection to ${name} is closed`))
      await tunnel?.close()
    },
  }
}

function responseOf(message: IncomingMessage, lost: (error: unknown) => never): Response {
  const chunks = message[Symbol.asyncIterator]()
  const body = new ReadableStream<Uint8Array>({
    async pull(controller) {
      const { done, value } = await chunks.next().catch(lost)
      if (done) controller.close()
      else controller.enqueue(value)
    },
    cancel: () => void message.destroy(),
  })
  return new Response(body, { status: message.statusCode, headers: message.headers as Record<string, string> })
}

function codeOf(error: unknown): string {
  const { code, name } = error as NodeJS.ErrnoException
  if (name === 'AbortError' || name === 'TimeoutError') return 'timed out'
  return typeof code === 'string' ? code : name
}

export function connectFailure(name: string, error: unknown): CommandError {
  const failure = (text: string) => new CommandError(`cannot connect to ${name}: ${text}`)
  if (error instanceof CommandError || error instanceof OutboundError) return failure(error.message)
  const code = codeOf(error)
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return failure(
      'its certificate is for another name: set tls-server-name in the kubeconfig, or --tls-san on the node',
    )
  if (/CERT|SIGNATURE/.test(code))
    return failure(`its certificate is not trusted (${code}): check this machine's clock, or get a new kubeconfig`)
  return failure(`${code}: check the address, and that the node is running`)
}
