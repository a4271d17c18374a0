/** The format: https://docs.k3s.io/installation/private-registry */
import { isAbsolute } from 'node:path'
import { switchValue } from '../../../config/parse-config.ts'
import type { SettingsData } from '../../../framework/settings.ts'
import type { Credentials } from '../../../worker/image/credentials.ts'
import { compileRewrite, type Rewrite } from './rewrite.ts'
import { type SourceText, YamlField } from './yaml-field.ts'

export interface Endpoint {
  /** With the port, if one was written. */
  host: string
  /** The root of the registry API, such as `https://mirror.example.com/v2`. */
  url: string
}

export interface Mirror {
  endpoints: Endpoint[]
  rewrites: Rewrite[]
}

/** A file on the node, or a key of the cluster's Secret. */
export type PemSource = { path: string } | { text: string }

export interface Tls {
  ca?: PemSource
  client?: [certificate: PemSource, key: PemSource]
  skipsVerify: boolean
}

export interface HostConfig {
  credentials?: Credentials
  tls?: Tls
}

/** Both maps are by `registryName`, or `*`. */
export interface Registries {
  mirrors: Map<string, Mirror>
  configs: Map<string, HostConfig>
}

export const isRegistryHost = (text: string): boolean =>
  /^([a-z0-9][\w.-]{0,240}|\[[\da-f:]{2,45}\])(:\d{1,5})?$/i.test(text)

/** Docker Hub has three host names. */
export const registryName = (host: string): string =>
  host.toLowerCase().replace(/^(index|registry-1)\.(?=docker\.io$)/, '')

/** Without a scheme, only loopback on a port other than 443 means HTTP. A path replaces `/v2`. */
export function parseEndpoint(text: string): Endpoint | undefined {
  const [, scheme, given = '', path = ''] = /^(?:(https?):\/\/)?([^/]+)(\/[\w./~:%-]*)?$/i.exec(text.trim()) ?? []
  if (!isRegistryHost(given) || !URL.canParse(`https://${given}`)) return undefined
  const host = registryName(given) === 'docker.io' ? 'registry-1.docker.io' : given
  const isPlain = /^(localhost|127\.[\d.]+|\[::1\]):/.test(host) && !host.endsWith(':443')
  return {
    host,
    url: `${scheme?.toLowerCase() ?? (isPlain ? 'http' : 'https')}://${host}${path.replace(/\/$/, '') || '/v2'}`,
  }
}

/** `secretKeys` can be named instead of certificate files. Throws ConfigError. */
export function parseRegistries(name: string, source: SourceText, secretKeys?: SettingsData): Registries {
  const { mirrors, configs, auths } = YamlField.parse(name, source).fields('mirrors', 'configs', 'auths')
  // k3d writes this obsolete key without entries.
  if (auths?.entries().length) auths.refuse('auths is obsolete: move each entry to configs, under the key auth')
  return {
    mirrors: byRegistry(mirrors, parseMirror),
    configs: byRegistry(configs, (field) => parseHostConfig(field, secretKeys)),
  }
}

function byRegistry<Value>(section: YamlField | undefined, parse: (field: YamlField) => Value): Map<string, Value> {
  const result = new Map<string, Value>()
  for (const [key, field] of section?.entries() ?? []) {
    if (/^(endpoint|rewrite|auth|tls|configs|mirrors)$/.test(key))
      field.refuse(`expected a registry here, not ${key}: check the indentation`)
    const endpoint = parseEndpoint(key)
    const host = key === '*' ? key : endpoint && /^\/v[12]$/.test(new URL(endpoint.url).pathname) && endpoint.host
    const name = registryName(
      host || field.refuse('expected "*" or a registry such as registry.example.com:5000, without a path'),
    )
    const value = parse(field)
    // Files often repeat Docker Hub under several of its names.
    if (key === name || !result.has(name)) result.set(name, value)
  }
  return result
}

function parseMirror(field: YamlField): Mirror {
  const { endpoint, rewrite } = field.fields('endpoint', 'rewrite')
  const expected = 'expected a URL such as https://mirror.example.com:5000. Credentials belong under configs'
  const endpoints = (endpoint?.items() ?? []).map((item) => parseEndpoint(item.text()) ?? item.refuse(expected))
  const rewrites = (rewrite?.entries() ?? []).map(([pattern, value]) => {
    const replacement = value.text()
    try {
      return compileRewrite(pattern, replacement)
    } catch (error) {
      return value.refuse((error as Error).message)
    }
  })
  return { endpoints: [...new Map(endpoints.map((one) => [one.url, one])).values()], rewrites }
}

function parseHostConfig(field: YamlField, secretKeys: SettingsData | undefined): HostConfig {
  const { auth, tls } = field.fields('auth', 'tls')
  return { credentials: auth && parseCredentials(auth), tls: tls && parseTls(tls, secretKeys) }
}

function parseCredentials(field: YamlField): Credentials | undefined {
  const given = field.fields('username', 'password', 'auth', 'identity_token', 'identitytoken')
  const [username, password, encoded] = [given.username?.text(), given.password?.text(), given.auth?.text()]
  const identityToken = (given.identity_token ?? given.identitytoken)?.text()
  if (username && password) return { username, password }
  if (identityToken) return { identityToken }
  if (encoded) {
    const [user, ...rest] = Buffer.from(encoded, 'base64').toString().split(':')
    if (!user || rest.length === 0) given.auth!.refuse('expected USER:PASSWORD in base64')
    return { username: user, password: rest.join(':') }
  }
  return username || password
    ? field.refuse('expected both username and password. Quote a value that begins with # or &')
    : undefined
}

function parseTls(field: YamlField, secretKeys: SettingsData | undefined): Tls | undefined {
  const given = field.fields('ca_file', 'cert_file', 'key_file', 'insecure_skip_verify')
  const [ca, certificate, key] = [given.ca_file, given.cert_file, given.key_file].map((file): PemSource | undefined => {
    const path = file?.text()
    if (!path) return undefined
    if (isAbsolute(path)) return { path }
    const text = secretKeys?.[path]
    if (typeof text === 'string' && text.includes('-----BEGIN')) return { text }
    return file!.refuse(
      `expected a path that begins with /${secretKeys ? ', or a key of this Secret in PEM format' : ''}`,
    )
  })
  if (!certificate !== !key) field.refuse('expected both cert_file and key_file')
  const skip = given.insecure_skip_verify
  const skipsVerify = switchValue(skip?.text() || 'false') ?? skip!.refuse('expected true or false')
  return ca || key || skipsVerify ? { ca, client: certificate && key && [certificate, key], skipsVerify } : undefined
}
