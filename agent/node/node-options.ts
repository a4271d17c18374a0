import { isAbsolute, resolve } from 'node:path'
import type { RetentionOptions } from '../../mesh/store/retention.ts'
import { parseDht } from '../../mesh/swarm/dht-choice.ts'
import { type Endpoint, parseEndpoint, textOf } from '../../mesh/swarm/endpoint.ts'
import type { Dht } from '../../mesh/swarm/swarm-options.ts'
import type { NodePlace } from '../cluster/place/node-place.ts'
import type { AuditRoom } from '../feature/audit/audit-files.ts'
import { type Address, parseAddress } from '../feature/backup/destination/address.ts'
import { type Allowance, parseAllowance } from '../feature/publish/allowance.ts'
import { defaultDataDirectory } from '../framework/data-directory.ts'
import { durationMs } from '../framework/duration.ts'
import { formatAddress, parseAddress as parseIp } from '../network/address/address.ts'
import { isAssignable } from '../network/address/private.ts'
import { type ApiAddress, parseApiAddress } from '../network/ownership/api-address.ts'
import { hardByDefault, parseThreshold, type Threshold } from '../worker/eviction/thresholds.ts'
import { type HardwareFlags, type HardwareSettings, hardwareSettings } from '../worker/hardware/settings.ts'
import { sysctlNamespace } from '../worker/pod/sysctls.ts'
import type { ShutdownGrace } from '../worker/worker-options.ts'

/** What `skein start` can be told. */
export interface NodeOptions {
  dataDirectory: string
  /** The configuration file that leads to this data directory; undefined where only `--data-dir` does. */
  configFile?: string
  /** What was asked for; the rest follows from the cluster that the node is in or joins, or is the default. */
  place: Partial<Omit<NodePlace, 'format' | 'nodeNumber' | 'isFounder'>>
  /** Where people reach the API, beside the service address. */
  listen: Endpoint[]
  /** Where people reach the API of whichever node. */
  apiAddresses?: ApiAddress[]
  /** From `--node-ip`, in canonical form; undefined: detected. */
  nodeIps?: string[]
  /** What other nodes may publish through this one. */
  publishAllowance?: Allowance
  /** An external CRI socket, instead of the runtime inside the executable. */
  runtimeEndpoint?: string
  /** Above the pods' cgroups; '' but where several nodes run on one machine. */
  cgroupRoot: string
  /** Folder or file with pods that this node runs by itself, instead of the one in the data directory. */
  podManifestPath?: string
  /** What pods may set beside the safe ones, e.g. `net.ipv4.*`. */
  unsafeSysctls: string[]
  /** What has to be left of memory, disk and processes. */
  evictionThresholds: Threshold[]
  hardware: HardwareSettings
  shutdownGrace?: ShutdownGrace
  mesh: MeshOptions
  join: JoinWishes
  /** Where the recovery key of a new cluster goes, instead of the terminal. */
  recoveryKeyFile?: string
  /** Where this node copies the cluster's snapshots to. */
  snapshots: { destinations: Address[]; credentialsFile?: string }
  /** How long serving certificates live; renewed at two thirds of it. Undefined: a year. */
  certificateLifetimeMs?: number
  /** What this node keeps of the history, where that is not the default. */
  retention?: RetentionOptions
  /** What the audit log may take of this node's disk. */
  auditRoom: AuditRoom
  /** A person looks on: a new cluster's recovery key and a join token may be shown. Never where output may go to a log. */
  showsSecrets: boolean
}

/** How this node reaches others and is reached. */
export interface MeshOptions {
  /** For peers, WebSocket and UDP. */
  listen: Endpoint
  /** `host:port` each: more addresses where others reach this node, such as a forwarded port of a router. */
  advertise: string[]
  /** `host:port` each. */
  rendezvous: string[]
  /** Which DHT beside the cluster's own public hosts; undefined: as the cluster needs it. */
  dht?: Dht
}

export interface JoinWishes {
  token?: string
  /** Take the place of a member of the same name which is gone. */
  replace: boolean
}

/** A value that cannot be used; the message says which flag, what was wrong and what is expected. */
export class OptionError extends Error {
  override readonly name = 'OptionError'
}

/** The flags as the command line gives them. */
export interface NodeFlags extends HardwareFlags {
  name?: string
  dataDir?: string
  clusterName?: string
  clusterDomain?: string
  clusterCidr?: string
  serviceCidr?: string
  nodeCidr?: string
  listen?: string[]
  apiAddress?: string[]
  nodeIp?: string[]
  allowPublish?: string[]
  containerRuntimeEndpoint?: string
  cgroupRoot?: string
  podManifestPath?: string
  allowedUnsafeSysctls?: string[]
  evictionHard?: string[]
  evictionSoft?: string[]
  shutdownGracePeriod?: string
  shutdownGracePeriodCriticalPods?: string
  meshListen?: string
  advertise?: string[]
  rendezvous?: string[]
  dht?: string
  join?: string
  replace?: boolean
  recoveryKeyFile?: string
  snapshots?: string[]
  snapshotsCredentials?: string
  certificateLifetime?: string
  historyMaxage?: string
  historyMaxsize?: string
  auditLogMaxsize?: string
  auditLogMaxbackup?: string
  auditLogMaxage?: string
}

export function nodeOptions(flags: NodeFlags, showsSecrets = false): NodeOptions {
  const meshListen = address('--mesh-listen', flags.meshListen ?? '0.0.0.0:6444')
  return {
    dataDirectory: place('--data-dir', flags.dataDir ?? defaultDataDirectory),
    place: {
      ...(flags.name !== undefined && { nodeName: nodeName(flags.name) }),
      ...(flags.clusterName !== undefined && { clusterName: flags.clusterName }),
      ...(flags.clusterDomain !== undefined && { clusterDomain: domain(flags.clusterDomain) }),
      ...(flags.clusterCidr !== undefined && { clusterCidr: cidr('--cluster-cidr', flags.clusterCidr) }),
      ...(flags.serviceCidr !== undefined && { serviceCidr: cidr('--service-cidr', flags.serviceCidr) }),
      ...(flags.nodeCidr !== undefined && { nodeCidr: cidr('--node-cidr', flags.nodeCidr) }),
    },
    listen: listenAddresses(flags.listen ?? ['127.0.0.1:6443']),
    apiAddresses: flags.apiAddress?.flatMap((text) => text.split(',')).map(apiAddress),
    nodeIps: flags.nodeIp?.flatMap((text) => text.split(',')).map(nodeIp),
    publishAllowance: flags.allowPublish && allowance(flags.allowPublish),
    runtimeEndpoint: endpoint(flags.containerRuntimeEndpoint),
    cgroupRoot: cgroupRoot(flags.cgroupRoot ?? ''),
    ...(flags.podManifestPath !== undefined && {
      podManifestPath: manifestPath(flags.podManifestPath),
    }),
    unsafeSysctls: unsafeSysctls(flags.allowedUnsafeSysctls ?? []),
    evictionThresholds: [
      ...evictionThresholds('--eviction-hard', flags.evictionHard ?? hardByDefault),
      ...evictionThresholds('--eviction-soft', flags.evictionSoft ?? []),
    ],
    hardware: hardware(flags),
    shutdownGrace: shutdownGrace(flags),
    mesh: {
      listen: meshListen,
      advertise: (flags.advertise ?? []).map((text) => textOf(address('--advertise', text, meshListen.port))),
      rendezvous: (flags.rendezvous ?? []).map((text) => textOf(address('--rendezvous', text))),
      dht: dht(flags.dht),
    },
    recoveryKeyFile:
      flags.recoveryKeyFile === undefined ? undefined : place('--recovery-key-file', flags.recoveryKeyFile),
    snapshots: snapshotOptions(flags),
    certificateLifetimeMs: certificateLifetime(flags.certificateLifetime),
    retention: {
      ...(flags.historyMaxage !== undefined && {
        durableMs: whole('--history-maxage', flags.historyMaxage, 1) * 86_400_000,
      }),
      ...(flags.historyMaxsize !== undefined && {
        durableBytes: whole('--history-maxsize', flags.historyMaxsize, 100) * 1e6,
      }),
    },
    auditRoom: {
      maxBytes: whole('--audit-log-maxsize', flags.auditLogMaxsize ?? '20', 1) * 1e6,
      maxBackups: whole('--audit-log-maxbackup', flags.auditLogMaxbackup ?? '4'),
      maxAgeDays: whole('--audit-log-maxage', flags.auditLogMaxage ?? '0'),
    },
    showsSecrets,
    join: { token: flags.join, replace: flags.replace ?? false },
  }
}

const shortestCertificateLifetimeMs = 10_000
const longestCertificateLifetimeMs = 3650 * 24 * 3600_000

function whole(flag: string, text: string, least = 0): number {
  const number = /^\d{1,5}$/.test(text) ? Number(text) : Number.NaN
  if (number >= least) return number
  throw new OptionError(`${flag} ${text}: expected a whole number from ${least} to 99999`)
}

/** An empty name is a variable that was not set, and never the current directory. */
function place(flag: string, path: string): string {
  if (path.trim() === '') throw new OptionError(`${flag} is empty: name a place, or leave it out`)
  return resolve(path)
}

/** From the root: the unit of `skein install` starts elsewhere than who typed it. */
function manifestPath(path: string): string {
  if (isAbsolute(path)) return resolve(path)
  throw new OptionError(`--pod-manifest-path ${path}: expected a path that begins with /`)
}

function snapshotOptions({
  snapshots = [],
  snapshotsCredentials: credentialsFile,
}: NodeFlags): NodeOptions['snapshots'] {
  try {
    const destinations = snapshots.map(parseAddress)
    const areLocal = destinations.every(({ kind }) => kind === 'folder')
    if (areLocal || isAbsolute(credentialsFile ?? '')) return { destinations, credentialsFile }
  } catch (error) {
    throw new OptionError(`--snapshots: ${(error as Error).message}`)
  }
  throw new OptionError('--snapshots: SFTP and S3 need --snapshots-credentials, with a path that begins with /')
}

const label = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/

/** The name, when it can be one. Throws OptionError. */
export function nodeName(name: string): string {
  if (name.length <= 253 && name.split('.').every((part) => label.test(part) && part.length <= 63)) return name
  throw new OptionError(`--name ${name}: a node's name is lower-case letters, digits, '-' and '.' (RFC 1123)`)
}

function domain(name: string): string {
  if (name.split('.').every((part) => label.test(part))) return name
  throw new OptionError(`--cluster-domain ${name}: expected a DNS domain such as cluster.local`)
}

function cidr(flag: string, text: string): string {
  const [address = '', bits = ''] = text.split('/')
  const numbers = address.split('.').map(Number)
  const isAddress = numbers.length === 4 && numbers.every((n) => Number.isInteger(n) && n >= 0 && n <= 255)
  const size = Number(bits)
  if (!isAddress || bits === '' || !Number.isInteger(size) || size < 8 || size > 24) {
    throw new OptionError(`${flag} ${text}: expected an IPv4 range such as 10.42.0.0/16 (between /8 and /24)`)
  }
  const value = numbers.reduce((sum, n) => sum * 256 + n, 0)
  if (value % 2 ** (32 - size) !== 0) throw new OptionError(`${flag} ${text}: has bits set beyond its /${size}`)
  return text
}

function apiAddress(text: string): ApiAddress {
  const parsed = parseApiAddress(text.trim())
  if (parsed !== undefined) return parsed
  throw new OptionError(
    `--api-address ${text}: expected a free address of the servers' network such as 192.168.1.10, or a name`,
  )
}

function nodeIp(text: string): string {
  const parsed = parseIp(text.trim())
  if (parsed !== undefined && isAssignable(parsed)) return formatAddress(parsed)
  throw new OptionError(`--node-ip ${text}: expected an address of this server such as 192.168.1.20, without a port`)
}

function allowance(texts: string[]): Allowance {
  try {
    return parseAllowance(texts.join())
  } catch (error) {
    throw new OptionError((error as Error).message)
  }
}

function listenAddresses(texts: string[]): Endpoint[] {
  return texts.map((text) => address('--listen', text))
}

function address(flag: string, text: string, defaultPort?: number): Endpoint {
  try {
    return parseEndpoint(text, defaultPort)
  } catch {
    const expected = defaultPort === undefined ? 'ADDRESS:PORT such as 0.0.0.0:6443' : 'ADDRESS or ADDRESS:PORT'
    throw new OptionError(`${flag} ${text}: expected ${expected}; IPv6 in brackets`)
  }
}

function dht(text: string | undefined): Dht | undefined {
  try {
    return parseDht(text)
  } catch (error) {
    throw new OptionError((error as Error).message)
  }
}

function certificateLifetime(text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  const lifetimeMs = durationMs(text) ?? 0
  if (lifetimeMs >= shortestCertificateLifetimeMs && lifetimeMs <= longestCertificateLifetimeMs) return lifetimeMs
  throw new OptionError(`--certificate-lifetime ${text}: expected from 10s to 3650d, such as 90d`)
}

function endpoint(text: string | undefined): string | undefined {
  if (text === undefined) return undefined
  const path = text.replace(/^unix:\/\//, '')
  if (isAbsolute(path)) return path
  throw new OptionError(`--container-runtime-endpoint ${text}: expected unix:///path/to/socket`)
}

function hardware(flags: HardwareFlags): HardwareSettings {
  try {
    return hardwareSettings(flags)
  } catch (error) {
    throw new OptionError((error as Error).message)
  }
}

function shutdownGrace(flags: NodeFlags): ShutdownGrace | undefined {
  const { shutdownGracePeriod: total = '0s', shutdownGracePeriodCriticalPods: critical } = flags
  const totalMs = durationMs(total)
  if (totalMs === undefined || totalMs > 3600_000)
    throw new OptionError(`--shutdown-grace-period ${total}: expected from 0s to 1h, such as 45s`)
  const criticalMs = critical === undefined ? Math.floor(totalMs / 3) : durationMs(critical)
  if (criticalMs === undefined || criticalMs > totalMs) {
    throw new OptionError(
      `--shutdown-grace-period-critical-pods ${critical}: expected a part of --shutdown-grace-period (${total})`,
    )
  }
  return totalMs > 0 ? { totalMs, criticalMs } : undefined
}

function cgroupRoot(text: string): string {
  if (text === '' || /^(\/[A-Za-z0-9_.-]+)+$/.test(text)) return text
  throw new OptionError(`--cgroup-root ${text}: expected a path such as /skein`)
}

function evictionThresholds(flag: string, texts: readonly string[]): Threshold[] {
  const all = texts.flatMap((text) => text.split(',')).map((text) => text.trim())
  if (all.every((text) => text === 'none')) return []
  return all.map((text) => {
    try {
      return parseThreshold(text, flag === '--eviction-soft')
    } catch (error) {
      throw new OptionError(`${flag} ${(error as Error).message}`)
    }
  })
}

/** With commas too, as the kubelet's flag has them. */
function unsafeSysctls(texts: string[]): string[] {
  const patterns = texts.flatMap((text) => text.split(',')).map((text) => text.trim())
  for (const pattern of patterns) {
    const isPattern = /^[a-z0-9_.-]+\*?$/.test(pattern) && sysctlNamespace(pattern.replace('*', '')) !== undefined
    if (isPattern) continue
    throw new OptionError(
      `--allowed-unsafe-sysctls ${pattern}: expected what a pod has for itself, such as net.core.somaxconn or net.ipv4.*`,
    )
  }
  return patterns
}
