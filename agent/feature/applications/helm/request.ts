/** Turns a HelmChart into the files that its Job reads. scripts/payload/go/clients/job.go is the other side. */

import type { ConfigMap, Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import { canonicalJson } from '../../../control/object/equal.ts'
import { keyOf } from '../../../control/object/meta.ts'
import {
  type HelmChart,
  type HelmChartConfigSpec,
  type HelmChartSpec,
  stackOfChart,
  targetNamespaceOf,
} from './shared/kind.ts'
import { isChartUrl } from './validation.ts'

/** The content of request.json. The Job may run on a node of another release, so only add fields. */
export interface JobRequest {
  release: string
  namespace: string
  driver: string
  timeout: string
  /** Identifies the HelmChart in a label of the release. */
  owner: string
  uninstall?: boolean
  /** The uninstall leaves PVCs, PVs, CRDs and Namespaces. The Job of release 0.6.0 deletes them without this field. */
  keepsData?: true
  /** Of everything that affects the release. */
  hash: string
  version?: string
  /** The repository chooses the version. */
  followsLatest?: boolean
  /** The repository chooses only at the first install. The Job of release 0.6.0 needs this field. */
  keepsVersion?: true
  failurePolicy?: string
  serverSide?: string
  takeOwnership?: boolean
  /** If absent, upgrades force and a first install does not. */
  forceConflicts?: boolean
  /** Absent if the chart is in the file chart.tgz. */
  pullArguments?: string[]
  /** As NAME=VALUE. */
  pullEnvironment?: string[]
  upgradeArguments?: string[]
  /** The leader installs the cluster-scoped objects, once for all sites of a SiteStack. */
  sharesClusterObjects?: boolean
}

/** The content is in base64. */
type Files = Record<string, string>

export interface JobInputs {
  request: JobRequest
  files: Files
  /** Also covers what affects only the download or the Job. */
  fullHash: string
}

/** Objects of the HelmChart's own namespace. */
export interface Sources {
  config?: HelmChartConfigSpec
  secret(name: string): Secret | undefined
  configMap(name: string): ConfigMap | undefined
}

/** The HelmChart cannot be installed until the user changes something. */
export class ChartError extends Error {}

const maxValuesFiles = 64
const encode = (text: string): string => Buffer.from(text).toString('base64')
const decode = (data = ''): string => Buffer.from(data, 'base64').toString()
const hashOf = (...values: unknown[]): string => Bun.SHA256.hash(canonicalJson(values), 'hex').slice(0, 32)
const switches = (flags: Record<string, unknown>): string[] => Object.keys(flags).filter((flag) => flags[flag])

/** Whether neither `version` nor the chart's URL names a version. */
const followsLatest = ({ version, chart = '' }: HelmChartSpec): boolean =>
  !version && !/^https?:|[:@][^/]{1,200}$/.test(chart)

function missing(field: string, what: string): never {
  throw new ChartError(`spec.${field}: this namespace has no ${what}`)
}

function releaseOf(chart: HelmChart) {
  const { metadata, spec } = chart
  return {
    release: stackOfChart(chart) ?? metadata.name!,
    namespace: targetNamespaceOf(chart),
    driver: spec?.driver ?? 'secret',
    owner: hashOf(keyOf(chart)),
  }
}

export function uninstallInputs(chart: HelmChart): JobInputs {
  const request: JobRequest = {
    ...releaseOf(chart),
    timeout: chart.spec?.timeout || '5m',
    uninstall: true,
    keepsData: true,
    hash: 'uninstall',
  }
  return { request, files: {}, fullHash: hashOf(chart.spec) }
}

/** Throws ChartError if a Secret or ConfigMap is missing. */
export function installInputs(chart: HelmChart, sources: Sources): JobInputs {
  const { spec = {} } = chart
  const { failurePolicy = 'retry', serverSide = 'auto', forceConflicts } = { ...spec, ...sources.config }
  const { version, takeOwnership, chartContent } = spec
  const values = [spec, sources.config ?? {}].flatMap((one) => valuesFiles(one, sources))
  if (values.length > maxValuesFiles)
    throw new ChartError(`spec.valuesSecrets: the limit is ${maxValuesFiles} files of values`)
  const files: Files = Object.fromEntries(values.map(({ data }, index) => [`values-${index}.yaml`, data]))
  // Helm would fail for a tenant, who may not create even a namespace that exists.
  const createsNamespace = spec.createNamespace && targetNamespaceOf(chart) !== chart.metadata.namespace
  const valueFlags = Object.keys(files).map((file) => `--values=${file}`)
  const flags = [
    ...switches({
      '--create-namespace': createsNamespace,
      '--take-ownership': takeOwnership,
      '--skip-crds': stackOfChart(chart),
    }),
    ...setFlags(spec),
  ]
  const settings = { ...releaseOf(chart), version, serverSide, forceConflicts, takeOwnership }
  const hash = hashOf(
    settings,
    flags,
    chartContent || locationOf(spec),
    values.flatMap(({ identity }) => identity),
  )
  const access = chartContent ? undefined : accessOf(spec, sources)
  const request: JobRequest = {
    ...settings,
    hash,
    failurePolicy,
    timeout: spec.timeout || '5m',
    followsLatest: followsLatest(spec),
    keepsVersion: true,
    pullArguments: access && [...access.flags, ...locationOf(spec)],
    upgradeArguments: [...valueFlags, ...flags],
    sharesClusterObjects: stackOfChart(chart) ? true : undefined,
  }
  if (chartContent) files['chart.tgz'] = Buffer.from(chartContent, 'base64').toString('base64')
  return { request, files: { ...files, ...access?.files }, fullHash: hashOf(hash, spec, failurePolicy, access) }
}

/** Later files override earlier ones. A Secret's UID salts the hash, which more users can read than the Secret. */
function valuesFiles({ valuesContent, values, valuesSecrets = [] }: HelmChartConfigSpec, sources: Sources) {
  const inline = [valuesContent, values ? canonicalJson(values) : ''].flatMap((text) =>
    text ? { data: encode(text), identity: [text] } : [],
  )
  const stored = valuesSecrets.flatMap(({ name = '', keys = [], ignoreUpdates }) => {
    const secret = sources.secret(name)
    return keys.map((key) => {
      const data =
        secret?.data?.[key] ?? (ignoreUpdates ? '' : missing('valuesSecrets', `Secret ${name} with the key ${key}`))
      return { data, identity: ignoreUpdates ? [name, key] : [secret!.metadata!.uid!, data] }
    })
  })
  return [...inline, ...stored]
}

/** As in k3s, numbers, booleans and null keep their type, and a comma needs no escaping. `{a,b}` is a list. */
function setFlags({ set = {} }: HelmChartSpec): string[] {
  return Object.keys(set)
    .sort()
    .map((key) => {
      const value = set[key]!
      if (typeof value === 'number' || /^(true|false|null)$/i.test(value)) return `--set=${key}=${value}`
      if (/^\{(?:\\.|[^\\}])*\}$/s.test(value)) return `--set-string=${key}=${value}`
      return `--set-string=${key}=${value.replace(/\\.|,|^\{/gs, (found) => (found.length === 1 ? `\\${found}` : found))}`
    })
}

function locationOf({ chart = '', repo }: HelmChartSpec): string[] {
  if (isChartUrl(chart)) return ['--', chart]
  if (repo?.startsWith('oci:')) return ['--', `${repo.replace(/\/$/, '')}/${chart}`]
  return [`--repo=${repo || 'https://charts.helm.sh/stable'}`, '--', chart.split('/').at(-1)!]
}

function accessOf(spec: HelmChartSpec, sources: Sources) {
  const secretOf = (field: 'authSecret' | 'dockerRegistrySecret', ...keys: string[]) => {
    const name = spec[field]?.name
    if (!name) return undefined
    const secret = sources.secret(name)
    return keys.some((key) => secret?.data?.[key])
      ? secret
      : missing(field, `Secret ${name} with the key ${keys.join(' or ')}`)
  }
  const auth = secretOf('authSecret', 'username', 'tls.crt')
  const registry = secretOf('dockerRegistrySecret', '.dockerconfigjson')
  const caName = spec.repoCAConfigMap?.name
  const caMap = caName ? (sources.configMap(caName) ?? missing('repoCAConfigMap', `ConfigMap ${caName}`)) : {}
  const login = auth?.data ?? {}
  // Each file is named after its flag.
  const entries = Object.entries({
    'ca-file': encode([spec.repoCA, ...Object.values(caMap.data ?? {})].join('\n').trim()),
    'cert-file': login['tls.crt'],
    'key-file': login['tls.key'],
    'registry-config': registry?.data?.['.dockerconfigjson'],
  }).filter(([, data]) => data)
  const flags = [
    ...entries.map(([name]) => `--${name}=${name}`),
    ...['username', 'password'].flatMap((key) =>
      login[key] ? `--${key}=${decode(login[key]).replace(/\r?\n$/, '')}` : [],
    ),
    ...switches({
      '--pass-credentials': spec.authPassCredentials,
      '--insecure-skip-tls-verify': spec.insecureSkipTLSVerify,
      '--plain-http': spec.plainHTTP,
    }),
  ]
  return { flags, files: Object.fromEntries(entries) as Files, salt: [auth?.metadata?.uid, registry?.metadata?.uid] }
}
