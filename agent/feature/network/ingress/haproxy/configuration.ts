import { ingressPorts } from '../ingresses/planner.ts'
import { countTable, trackerCount, trackRoute, trackRule, unroutedKey } from '../metrics/counting.ts'
import reports from '../metrics/reports.lua' with { type: 'text' }
import { type Certificate, digestOf, type Upstream } from '../model/model.ts'
import type { Plan } from '../plan/plan.ts'
import { logBuffer } from './access-log.ts'
import actions from './actions.lua' with { type: 'text' }
import { type Backend, Backends, clientTimeoutMs, endpointsOf } from './backends.ts'
import { bufferBytes, maxConnections, type Resources, reservedBytes } from './capacity.ts'
import failures from './failures.lua' with { type: 'text' }
import { type FrontendContext, Frontends } from './frontends.ts'
import { headerSpellings } from './header-spellings.ts'
import headers from './headers.lua' with { type: 'text' }
import { jailName, standInName } from './paths.ts'
import requests from './requests.lua' with { type: 'text' }
import subrequests from './subrequests.lua' with { type: 'text' }
import { duration, section } from './syntax.ts'

export interface Configuration {
  /**
   * Everything except the backends. Other files are named by a digest of their content, so this changes when they do.
   */
  head: string
  backends: ReadonlyMap<string, Backend>
  files: ReadonlyMap<string, string>
  hasAccessLog: boolean
}

export interface Machine extends Resources {
  threads: number
  hasIpv6: boolean
  /** The fallback certificate for TLS hosts that have none. */
  standIn: Certificate
}

/** Debian and systemd give it to no user, so nobody but root can signal the process. */
const userId = 65_533

/** Pure. Paths are relative to the proxy's directory. */
export function configure(
  plan: Pick<Plan, 'ports' | 'challenges' | 'defaultCertificate' | 'settings'>,
  machine: Machine,
): Configuration {
  const backends = new Backends()
  const { files } = backends.needs
  const keep = (name: string, text: string) => {
    files.set(name, text)
    return name
  }
  keep(standInName(machine.standIn.id), machine.standIn.pem)
  const workshop: FrontendContext = {
    backends,
    file(ending, lines) {
      const text = `${lines.join('\n')}\n`
      return keep(`${digestOf(text)}.${ending}`, text)
    },
    certificateFile: ({ id, pem }) => keep(`${id}.pem`, pem),
    defaultCertificate: plan.defaultCertificate ?? machine.standIn,
    hasIpv6: machine.hasIpv6,
    settings: plan.settings,
  }
  const frontends = [...plan.ports].flatMap(([number, port]) =>
    new Frontends(number, port, workshop).write(
      number === ingressPorts.plain ? challengeRules(plan.challenges, workshop) : [],
    ),
  )
  const hasAccessLog = plan.settings.logsRequests || backends.needs.accessLog
  const head = [
    globalSection(machine, workshop),
    hasAccessLog ? logBuffer : '',
    section('peers counts', countTable),
    defaultsSection(),
    ...frontends,
    section('frontend mirror', [
      `bind unix@${jailName}/mirror.sock mode 666`,
      'http-request set-var(txn.to) req.fhdr(skein-mirror,1)',
      'http-request set-var(txn.host) req.fhdr(host),host_only',
      'http-request del-header skein-mirror',
      'use_backend %[var(txn.to)]',
    ]),
    section('backend no-route', [
      trackRule('http-request', `str(${unroutedKey})`),
      'http-request return status 404 content-type text/plain string "no route for this host and path\\n"',
    ]),
  ].join('')
  return { head, backends: backends.all, files, hasAccessLog }
}

/**
 * A copy in which these backends, which HAProxy refused, have no servers. A gap in validation then breaks only one
 * route.
 */
export function withClosed(configuration: Configuration, names: readonly string[]): Configuration {
  const backends = new Map(configuration.backends)
  for (const name of names) backends.set(name, { text: section(`backend ${name}`, [trackRoute]), options: () => '' })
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

function globalSection(machine: Machine, { backends: { needs }, settings, file }: FrontendContext): string {
  const buffer = bufferBytes(needs.headBytes, settings.headBytes)
  return section('global', [
    `chroot ${jailName}`,
    `uid ${userId}`,
    `gid ${userId}`,
    `nbthread ${machine.threads}`,
    `maxconn ${maxConnections(machine, buffer, settings.maxConnections)}`,
    // Many listeners may need a few more files than the limit allows, which must not prevent the start.
    'no strict-limits',
    // Never share a port with another process.
    'noreuseport',
    'stats socket "unix@$ADMIN_SOCKET" mode 600 level admin expose-fd listeners',
    // The process reads its own counts here.
    `stats socket "unix@${jailName}/$ADMIN_SOCKET" mode 666 level operator`,
    // After a reload, active clients are asked to reconnect instead of being cut off between two requests.
    'close-spread-time 1s',
    `tune.bufsize ${buffer}`,
    `tune.maxrewrite ${reservedBytes}`,
    `tune.stick-counters ${trackerCount}`,
    `h1-case-adjust-file ${file('list', headerSpellings(needs.headerNames, settings.headerSpellings))}`,
    // All binds share this cache, so a session that one CA verified could be resumed at the hosts of another.
    needs.clientCertificates && 'tune.ssl.cachesize 0',
    `ssl-default-bind-options ssl-min-ver TLSv1.${settings.needsTls13 ? 3 : 2}`,
    'ssl-default-bind-ciphers ECDHE+AESGCM:ECDHE+CHACHA20',
    'ssl-load-extra-files none',
    // HAProxy's HTTP client is unused, and would read the machine's CA certificates at every start.
    'httpclient.ssl.verify none',
    'httpclient.resolvers.disabled on',
    ...[actions, failures, headers, requests, subrequests, reports].map(
      (script) => `lua-load-per-thread ${file('lua', [script])}`,
    ),
  ])
}

function defaultsSection(): string {
  return section('defaults', [
    'mode http',
    'balance roundrobin',
    'option h1-case-adjust-bogus-client',
    'option h1-case-adjust-bogus-server',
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
    // WebSockets may be idle for long. TCP keep-alive detects dead peers, but must outlast the restart of a switch.
    'timeout tunnel 24h',
    'option tcpka',
    'clitcpka-idle 60s',
    'clitcpka-intvl 20s',
    'clitcpka-cnt 15',
    'srvtcpka-idle 60s',
    'srvtcpka-intvl 20s',
    'srvtcpka-cnt 15',
  ])
}
