/** The two private files of a login: a copy of the profile, and the certificate that kubectl and the tunnel share. */
import { X509Certificate } from 'node:crypto'
import { homedir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { readPrivateFile, removeDurably, writePrivateFile } from '../../../mesh/identity/private-file.ts'
import {
  apiAddressOf,
  apiPorts,
  extensionName,
  type ProfileInFile,
  uniqueClusterName,
} from '../../feature/network/connect/index.ts'
import { CommandError } from '../../framework/command.ts'
import type { Environment } from '../remote/kubeconfig-files.ts'
import { requireLogin, siteContext, siteServerName } from '../remote/login-entry.ts'

/** PEM. Both ends of a local connection present `cert`. The CA's key is discarded, so no second certificate can exist. */
export interface LocalIdentity {
  ca: string
  cert: string
  key: string
}

/** A profile, reduced to what a login stores. */
export interface NewLogin {
  /** USER@CLUSTER, the name of the context. */
  name: string
  file: string
  text: string
  namespace?: string
  hasSite: boolean
}

const profileSuffix = '.profile'
export const controlServerName = 'control.skein.localhost'
const identityLifetimeMs = 30 * 365 * 86_400_000

export const kubeDirectory = (env: Environment): string => resolve(env.HOME || env.USERPROFILE || homedir(), '.kube')
/** The name is escaped for all file systems. */
export function loginFile(name: string, env: Environment): string {
  const escaped = encodeURIComponent(name).replaceAll('%40', '@').replaceAll('*', '%2A')
  return join(kubeDirectory(env), 'skein', escaped + profileSuffix)
}

export const loginNameAt = (file: string): string => decodeURIComponent(basename(file, profileSuffix))
const identityFile = (file: string): string => `${file}.tls`

/** `source` is the file that the profile was read from. */
export function newLogin(profile: ProfileInFile, source: string, env: Environment): NewLogin {
  const { certificate, keyPem, extension, namespace, apis } = profile
  const apiAt = (port: number) => apis.find(({ cluster }) => apiAddressOf(cluster.server)?.port === port)
  const [main, site] = [apiAt(apiPorts.main), apiAt(apiPorts.site)]
  const ca = Buffer.from(main?.cluster['certificate-authority-data'] ?? '', 'base64').toString()
  let name: string
  try {
    const user = new X509Certificate(certificate).toLegacyObject().subject.CN
    const derived = uniqueClusterName(main!.name, ca)
    name = `${user}@${extension.cluster ?? derived}`
  } catch {
    throw new CommandError(`${source} lacks the cluster's address or a valid certificate: use the original profile`)
  }
  // A stored profile keeps its name, also if an earlier release has renewed it with another CA.
  const isStored = dirname(resolve(source)) === dirname(loginFile(name, env)) && source.endsWith(profileSuffix)
  if (isStored) name = loginNameAt(source)
  const clusters = [{ name, cluster: main!.cluster }, ...(site ? [{ name: siteContext, cluster: site.cluster }] : [])]
  const user = {
    'client-certificate-data': Buffer.from(certificate).toString('base64'),
    'client-key-data': Buffer.from(keyPem).toString('base64'),
    extensions: [{ name: extensionName, extension }],
  }
  const kubeconfig = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': name,
    clusters,
    contexts: clusters.map((one) => ({ name: one.name, context: { cluster: one.name, user: name, namespace } })),
    users: [{ name, user }],
  }
  const text = `${JSON.stringify(kubeconfig, undefined, 2)}\n`
  return { name, file: loginFile(name, env), text, namespace, hasSite: site !== undefined }
}

/** Keeps the identity of an earlier login, so that running programs stay connected. */
export async function openIdentity(file: string): Promise<LocalIdentity> {
  const known = parseIdentity(await readPrivateFile(identityFile(file)))
  if (known) return known
  const { createCa, issueCertificate } = await import('../../../mesh/identity/certificate.ts')
  const nowMs = Date.now()
  const ca = await createCa('skein login CA', nowMs, identityLifetimeMs)
  const own = await issueCertificate(ca, {
    commonName: 'skein login',
    dnsNames: [siteServerName, controlServerName],
    addresses: ['127.0.0.1'],
    uses: ['server', 'client'],
    nowMs,
    lifetimeMs: identityLifetimeMs,
  })
  const identity = { ca: ca.certificatePem, cert: own.certificatePem, key: own.keyPem }
  await writePrivateFile(identityFile(file), `${JSON.stringify({ format: 1, ...identity })}\n`)
  return identity
}

export async function readIdentity(file: string): Promise<LocalIdentity> {
  requireLogin(file)
  const identity = parseIdentity(await readPrivateFile(identityFile(file)))
  if (!identity) throw new CommandError(`${identityFile(file)} is missing or damaged: run skein login ${file}`)
  return identity
}

function parseIdentity(text = ''): LocalIdentity | undefined {
  try {
    const { ca, cert, key } = JSON.parse(text)
    return [ca, cert, key].every((pem) => typeof pem === 'string') ? { ca, cert, key } : undefined
  } catch {
    // The parser's message could quote the key.
    return undefined
  }
}

/** A running tunnel notices this, and exits. */
export async function removeLogin(file: string): Promise<void> {
  for (const path of [file, identityFile(file)])
    await removeDurably(path).catch((error) => (error.code === 'ENOENT' ? undefined : Promise.reject(error)))
}
