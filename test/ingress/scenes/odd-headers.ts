import { nodeAddress } from '../../../agent/feature/network/ingress/test/proxy-lab.ts'
import type { Protocol, Request } from './clients.ts'
import type { Scene } from './scene.ts'

type Options = Partial<Scene> & { protocol?: Protocol; request?: Partial<Request> }

/** As CGI and its successors read a header's name. */
const variableOf = (line: string) => line.split(':')[0]!.toLowerCase().replace(/[\W_]/g, '-')

/** The outcome is the value that an application reads for `variable`, or the status if the pod got no request. */
function scene(headers: string[], variable: string, outcome: string, options: Options = {}): Scene {
  const { protocol = 'HTTP/1.1', request, name, ...rest } = options
  return {
    name: `${protocol}: ${name ?? JSON.stringify(headers)}`,
    outcome,
    ...rest,
    async play({ host, connect, received }) {
      const status = await (await connect(protocol)).send({ line: 'GET /ok', headers, ...request }).result
      if (!received[0]) return `status ${status}`
      const lines = received[0].head.filter((line) => variableOf(line) === variable)
      return (
        lines
          .map((line) => line.slice(line.indexOf(':') + 1).trim())
          .join()
          .replace(host, 'own host') || 'absent'
      )
    },
  }
}

const forged = '192.0.2.7'
const refused = 'status 400'
const setsUser = (name: string): Options => ({
  route: {
    annotations: { 'configuration-snippet': `proxy_set_header ${name} guest;` },
    directives: `proxy_set_header ${name} guest;`,
  },
})
const forTraefik = (value: string): Options => ({
  route: { annotations: { 'traefik.ingress.kubernetes.io/router.entrypoints': 'web' }, directives: '' },
  ...(value && { nginx: { outcome: value, why: 'The Ingress is written for Traefik, which removes this header.' } }),
})
const post = (body: string): Options => ({ request: { line: 'POST /ok', body, isRaw: true } })

export const oddHeaders: Scene[] = [
  ...['X-Forwarded-For', 'X_Forwarded_For', 'x-forwarded_for', 'X.Forwarded.For', 'X~Forwarded*For'].map((name) =>
    scene([`${name}: ${forged}`], 'x-forwarded-for', nodeAddress),
  ),
  scene(
    [`X_Forwarded_For: ${forged}`, `X_Forwarded_For: ${forged}`, `X-Forwarded-For: ${forged}`],
    'x-forwarded-for',
    nodeAddress,
  ),
  scene([`x_forwarded_for: ${forged}`], 'x-forwarded-for', nodeAddress, { protocol: 'HTTP/2' }),
  scene([`X_Real_IP: ${forged}`], 'x-real-ip', nodeAddress),
  scene(['X_Forwarded_Proto: https'], 'x-forwarded-proto', 'http'),
  scene(['X_Forwarded_Port: 443'], 'x-forwarded-port', '80'),
  scene(['X_Forwarded_Host: bank.test'], 'x-forwarded-host', 'own host'),
  scene(['X_Forwarded_Scheme: https'], 'x-forwarded-scheme', 'http'),
  scene(['X.Scheme: https'], 'x-scheme', 'http'),
  scene([`X_Original_Forwarded_For: ${forged}`], 'x-original-forwarded-for', 'absent'),
  scene(['Proxy: http://bank.test'], 'proxy', 'absent'),
  scene([`Forwarded: for=${forged}`], 'forwarded', 'absent', {
    nginx: { outcome: `for=${forged}`, why: 'Frameworks prefer this header to X-Forwarded-For.' },
  }),
  scene(['X_User: root'], 'x-user', 'guest', setsUser('X-User')),
  scene(['X.User: root', 'X-User: root'], 'x-user', 'guest', setsUser('X-User')),
  scene(['X-Role: root'], 'x-role', 'guest', {
    ...setsUser('X_Role'),
    nginx: { outcome: 'guest,root', why: 'The route sets X_Role, and an application cannot tell the two apart.' },
  }),
  ...['Uri', 'Method', 'Server', 'Prefix', 'Tls-Client-Cert'].map((name) =>
    scene([`X-Forwarded-${name}: forged`], `x-forwarded-${name.toLowerCase()}`, 'absent', forTraefik('forged')),
  ),
  scene(['X_Forwarded_Tls_Client_Cert: forged'], 'x-forwarded-tls-client-cert', 'absent', forTraefik('')),
  scene(['X-Forwarded-Prefix: /shop'], 'x-forwarded-prefix', '/shop'),
  scene(['api_key: 1'], 'api-key', '1', {
    nginx: { outcome: 'absent', why: 'Other names with underscores are valid and in use. Traefik passes them on too.' },
  }),
  scene(['Connection: X-Real-IP'], 'connection', 'absent'),
  scene(['Connection: close, X-Forwarded-For', 'Connection: X-Real-IP'], 'x-real-ip', nodeAddress),
  scene(
    ['Connection: Upgrade, X-Real-IP', 'Upgrade: websocket', 'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ=='],
    'connection',
    'Upgrade',
  ),
  scene([`X-Forwarded-For : ${forged}`], '', refused),
  scene(['X-Note: a', ` X-Forwarded-For: ${forged}`], 'x-forwarded-for', nodeAddress, {
    nginx: { outcome: refused, why: 'RFC 9112 also allows joining a folded line, which then is part of the value.' },
  }),
  scene([`X-Note: a\rX-Forwarded-For: ${forged}`], '', refused),
  scene(['X-Note: a\0b'], '', refused),
  scene(['Host: bank.test'], '', refused),
  scene(['Content-Length: 1', 'Content-Length: 2'], '', refused, post('ab')),
  scene(['Content-Length: +2'], '', refused, post('ab')),
  scene(['Content-Length: 3', 'Transfer-Encoding: chunked'], 'content-length', 'absent', {
    ...post('0\r\n\r\n'),
    nginx: { outcome: refused, why: 'RFC 9112 also allows removing the length, so the pod has only one framing.' },
  }),
]
