import { ingressPorts } from '../ingresses/planner.ts'
import { type Certificate, digestOf, type Upstream } from '../model/model.ts'
import type { Plan } from '../plan/plan.ts'
import actions from './actions.lua' with { type: 'text' }
import { type Backend, Backends, clientTimeoutMs, endpointsOf } from './backends.ts'
import { type FrontendContext, Frontends } from './frontends.ts'
import { jailName } from './paths.ts'
import { duration, section } from './syntax.ts'

export interface Configuration {
  /**
   * Everything except the backends. Other files are named by a digest of their content, so this changes when they do.
   */
  head: string
  backends: ReadonlyMap<string, Backend>
  files: ReadonlyMap<string, string>
}

export interface Machine {
  threads: number
  hasIpv6: boolean
  /** The fallback certificate for TLS hosts that have none. */
  standIn: Certificate
}

/** Debian and systemd give it to no user, so nobody but root can signal the process. */
const userId = 65_533

/** Pure. Paths are relative to the proxy's directory. */
export function configure(
  plan: Pick<Plan, 'ports' | 'challenges' | 'defaultCertificate'>,
  machine: Machine,
): Configuration {
  const files = new Map<string, string>()
  const keep = (name: string, text: string) => {
    files.set(name, text)
    return name
  }
  const backends = new Backends()
  const workshop: FrontendContext = {
    backends,
    file(ending, lines) {
      const text = `${lines.join('\n')}\n`
      return keep(`${digestOf(text)}.${ending}`, text)
    },
    certificateFile: ({ id, pem }) => keep(`${id}.pem`, pem),
    defaultCertificate: plan.defaultCertificate ?? machine.standIn,
    hasIpv6: machine.hasIpv6,
  }
  const frontends = [...plan.ports].flatMap(([number, port]) =>
    new Frontends(number, port, workshop).write(
      number === ingressPorts.plain ? challengeRules(plan.challenges, workshop) : [],
    ),
  )
  const head = [
    globalSection(machine, workshop.file('lua', [actions])),
    defaultsSection(),
    ...frontends,
    section('frontend mirror', [
      `bind unix@${jailName}/mirror.sock mode 666`,
      'http-request set-var(txn.to) req.fhdr(skein-mirror,1)',
      'http-request del-header skein-mirror',
      'use_backend %[var(txn.to)]',
    ]),
    section('backend no-route', [
      'http-request return status 404 content-type text/plain string "no route for this host and path\\n"',
    ]),
  ].join('')
  return { head, backends: backends.all, files }
}

/**
 * A copy in which these backends, which HAProxy refused, have no servers. A gap in validation then breaks only one
 * route.
 */
export function withClosed(configuration: Configuration, names: readonly string[]): Configuration {
  const backends = new Map(configuration.backends)
  for (const name of names) backends.set(name, { text: section(`backend ${name}`, []), options: () => '' })
  return { ...configuration, backends }
}

/** A copy with new endpoints for these upstreams. */
export function withEndpoints(configuration: Configuration, changed: readonly Upstream[]): Configuration {
  const byName = new Map(changed.map((upstream) => [upstream.name, upstream]))
  const backends = new Map(configuration.backends)
  for (const [name, backend] of backends) {
    const upstream = backend.upstream && byName.get(backend.upstream.name)
    if (upstream) backends.set(name, { ...backend, upstream })
  }
  return { ...configuration, backends }
}

export function configurationText({ head, backends }: Configuration): string {
  const parts = [head]
  for (const backend of backends.values()) {
    parts.push(backend.text)
    for (const endpoint of endpointsOf(backend))
      parts.push(`  server ${endpoint} ${endpoint}${backend.options(endpoint)}\n`)
  }
  return parts.join('')
}

function challengeRules(challenges: Plan['challenges'], { file }: FrontendContext): string[] {
  if (challenges.length === 0) return []
  const answer = `path,map_str(${file(
    'map',
    challenges.map(([token, text]) => `/.well-known/acme-challenge/${token} ${text}`),
  )})`
  return [`http-request return status 200 content-type text/plain lf-string %[${answer}] if { ${answer} -m found }`]
}

function globalSection({ threads }: Machine, actionsFile: string): string {
  return section('global', [
    `chroot ${jailName}`,
    `uid ${userId}`,
    `gid ${userId}`,
    `nbthread ${threads}`,
    'fd-hard-limit 131072',
    // Never share a port with another process.
    'noreuseport',
    'stats socket "unix@$ADMIN_SOCKET" mode 600 level admin expose-fd listeners',
    // After a reload, active clients are asked to reconnect instead of being cut off between two requests.
    'close-spread-time 1s',
    // For normalize-uri.
    'expose-experimental-directives',
    'tune.bufsize 32768',
    'tune.maxrewrite 8192',
    'ssl-default-bind-options ssl-min-ver TLSv1.2',
    'ssl-default-bind-ciphers ECDHE+AESGCM:ECDHE+CHACHA20',
    'ssl-load-extra-files none',
    // HAProxy's HTTP client is unused, and would read the machine's CA certificates at every start.
    'httpclient.ssl.verify none',
    'httpclient.resolvers.disabled on',
    `lua-load-per-thread ${actionsFile}`,
  ])
}

function defaultsSection(): string {
  return section('defaults', [
    'mode http',
    'balance roundrobin',
    // A pod on a node that has lost power stays an endpoint for a while, so the next endpoint is tried quickly.
    'timeout connect 1s',
    'retries 3',
    'option redispatch 1',
    'timeout client-hs 30s',
    'timeout http-request 30s',
    'timeout http-keep-alive 75s',
    `timeout client ${duration(clientTimeoutMs)}`,
    'timeout client-fin 30s',
    'timeout server 60s',
    // WebSockets may be idle for long. TCP keep-alive detects dead peers.
    'timeout tunnel 24h',
    'option tcpka',
    'clitcpka-idle 60s',
    'clitcpka-intvl 20s',
    'clitcpka-cnt 6',
    'srvtcpka-idle 15s',
    'srvtcpka-intvl 5s',
    'srvtcpka-cnt 6',
  ])
}
