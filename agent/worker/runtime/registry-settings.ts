/** The administrator's settings for image pulls: certs.d, proxies and trusted CAs. */

import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { proxyVariables } from '../../../mesh/outbound/proxy.ts'
import type { Warning } from '../../framework/warning.ts'
import { registrySettingsInvalid } from './warnings.ts'

const namesIn = (directory: string): string[] => (existsSync(directory) ? readdirSync(directory) : [])

/** The variables that containerd's HTTP client reads: proxies, and the location of trusted CAs. */
export function pullEnvironment(): Record<string, string> {
  const given = ['SSL_CERT_FILE', 'SSL_CERT_DIR'].map((name) => [name, process.env[name]] as const)
  return {
    ...proxyVariables(process.env),
    ...Object.fromEntries(given.filter((entry): entry is [string, string] => entry[1] !== undefined)),
  }
}

const pacingVariable = 'SKEIN_PACING_PROXY'

/** The variables that send all of containerd's requests, except those to loopback, through the agent's proxy. */
export function pacedEnvironment(url: string): Record<string, string> {
  const others = Object.entries(pullEnvironment()).filter(([name]) => !/_proxy$/i.test(name))
  return { ...Object.fromEntries(others), HTTP_PROXY: url, HTTPS_PROXY: url, [pacingVariable]: url }
}

/** The URL that `pacedEnvironment` gave to a running containerd. */
export function pacingProxyOf(pid: number): string | undefined {
  try {
    const variables = readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0')
    return variables.find((text) => text.startsWith(`${pacingVariable}=`))?.slice(pacingVariable.length + 1)
  } catch {
    // The process has exited.
    return undefined
  }
}

/** Changes with the settings that containerd reads only once, so that the next agent restarts it. */
export function pullSettingsHash(): string {
  const environment = pullEnvironment()
  const { SSL_CERT_FILE = '/etc/ssl/ca-bundle.pem', SSL_CERT_DIR = '' } = environment
  const modifiedMs = (path: string, depth: number): unknown => {
    try {
      const stat = statSync(path)
      if (depth === 0 || !stat.isDirectory()) return stat.mtimeMs
      return readdirSync(path).map((name) => modifiedMs(join(path, name), depth - 1))
    } catch {
      // Each distribution has only some of these paths.
      return 0
    }
  }
  const stores = [SSL_CERT_FILE, ...SSL_CERT_DIR.split(':'), '/etc/ssl/certs', '/etc/pki/tls/certs']
  return createHash('sha256')
    .update(JSON.stringify([environment, stores.map((path) => modifiedMs(path, 1))]))
    .digest('hex')
}

/**
 * Creates `_default`, and removes the entry for the node's own registry that releases with containerd 1.7 wrote there.
 * An administrator's entry can look the same, so this happens only while such a release's containerd configuration exists.
 */
export function prepareDefaultHosts(certsDirectory: string, dataDirectory: string): void {
  mkdirSync(join(certsDirectory, '_default'), { recursive: true, mode: 0o700 })
  const file = join(certsDirectory, '_default/hosts.toml')
  const isUpgrade = namesIn(dataDirectory).some(
    (name) =>
      /^containerd-\w+\.toml$/.test(name) && readFileSync(join(dataDirectory, name), 'utf8').startsWith('version = 2'),
  )
  if (!isUpgrade || !existsSync(file)) return
  const entry = /^\[host\."http:\/\/127\.0\.0\.1:\d+"\]\n {2}capabilities = \["pull", "resolve"\]\n/
  const rest = readFileSync(file, 'utf8').replace(entry, '')
  if (rest === '') rmSync(file)
  else writeFileSync(file, rest)
}

/** containerd skips a hosts.toml that it cannot parse, and pulls past the mirror. */
export function registryWarnings(certsDirectory: string): Warning[] {
  return namesIn(certsDirectory).flatMap((host) => {
    const file = join(certsDirectory, host, 'hosts.toml')
    try {
      if (existsSync(file)) Bun.TOML.parse(readFileSync(file, 'utf8'))
      return []
    } catch {
      // The parser's message could quote a password.
      return registrySettingsInvalid({ file })
    }
  })
}
