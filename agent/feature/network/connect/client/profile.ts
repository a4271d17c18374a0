import { readFile } from 'node:fs/promises'
import type { NoiseKeyPair } from '@hyperswarm/secret-stream'
import { keyPair } from 'hypercore-crypto'
import { parse } from 'yaml'
import { CommandError } from '../../../../framework/command.ts'
import { apiAddressOf } from '../protocol/api-address.ts'
import { type Directory, extensionName, type ProfileExtension } from '../protocol/messages.ts'
import { profileExtensionOf } from '../protocol/profile-entry.ts'

export interface Profile {
  certificate: string
  keyPem: string
  keyPair: NoiseKeyPair
  directory: Directory
}

const isKey = (value: unknown) => typeof value === 'string' && /^[0-9a-f]{64}$/.test(value)
const isTexts = (value: unknown): value is string[] =>
  Array.isArray(value) && value.every((one) => typeof one === 'string')

export function isDirectory(value: unknown): value is Directory {
  const { nodes, rendezvous, dhtHosts = [] } = (value ?? {}) as Partial<Directory>
  if (!isTexts(rendezvous) || !isTexts(dhtHosts) || !Array.isArray(nodes) || nodes.length === 0) return false
  return nodes.every(
    (one) =>
      isKey(one?.key) && isTexts(one.udp) && isTexts(one.webSocket) && one.webSocket.every((url) => URL.canParse(url)),
  )
}

/** What a kubeconfig contributes to a profile. The extension is not validated yet. */
export interface ProfileParts extends Pick<Profile, 'certificate' | 'keyPem'> {
  path: string
  extension: ProfileExtension
}

export interface NamedCluster {
  name: string
  cluster: { server: string; 'certificate-authority-data'?: string }
}

const invalid = (path: string, problem: string) =>
  new CommandError(`${path} ${problem}: create a profile with skein user add on a node`)

export function profileOf({ path, extension: { format, seed, directory }, ...credentials }: ProfileParts): Profile {
  if (format > 1) throw new CommandError(`${path} was created by a later release: upgrade skein on this machine`)
  if (!isKey(seed) || !isDirectory(directory)) throw invalid(path, 'is damaged')
  return { ...credentials, keyPair: keyPair(Buffer.from(seed, 'hex')), directory }
}

/** One user's profile in a kubeconfig, which may also have other users and clusters. */
export interface ProfileInFile extends Profile {
  extension: ProfileExtension
  namespace?: string
  apis: NamedCluster[]
}

type Extensions = { name: string; extension: unknown }[]

interface Kubeconfig {
  'current-context'?: string
  contexts?: { name: string; context: { user: string; cluster: string; namespace?: string } }[]
  clusters?: NamedCluster[]
  users: {
    name: string
    user?: { 'client-certificate-data'?: string; 'client-key-data'?: string; extensions?: Extensions }
  }[]
  extensions?: Extensions
}

type FoundProfile = Omit<ProfileInFile, 'keyPair' | 'directory'> & { contexts: string[]; isSelected: boolean }

/** Reads the profile of `context`, or else of the current context, or the only one. Errors never quote the file's keys. */
export async function readProfile(path: string, context?: string): Promise<ProfileInFile> {
  const bytes = await readFile(path).catch((error: Error) => {
    throw new CommandError(`the profile cannot be read: ${error.message}`)
  })
  // Windows PowerShell redirects output as UTF-16.
  const all = profilesIn(bytes.toString(bytes[0] === 0xff ? 'utf16le' : 'utf8'), context)
  if (all.length === 0) throw invalid(path, 'is not a profile')
  const found = all.find(({ isSelected }) => isSelected) ?? (all.length === 1 && !context ? all[0] : undefined)
  if (!found) {
    const problem = context ? `has no profile with the context ${context}` : 'has several profiles'
    const names = all.flatMap(({ contexts }) => contexts).join(', ')
    throw new CommandError(`${path} ${problem}: choose one with --context (contexts: ${names})`)
  }
  return { ...found, ...profileOf({ ...found, path }) }
}

function profilesIn(text: string, wanted: string | undefined): FoundProfile[] {
  const ownIn = (list?: Extensions): unknown => list?.find(({ name }) => name === extensionName)?.extension
  const decoded = (base64?: string): string => Buffer.from(base64 ?? '', 'base64').toString()
  try {
    const file: Kubeconfig = parse(text, { merge: true, logLevel: 'error' })
    return file.users.flatMap(({ name, user }) => {
      const [certificate, keyPem] = [decoded(user?.['client-certificate-data']), decoded(user?.['client-key-data'])]
      const extensions = { ofFile: ownIn(file.extensions), ofUser: ownIn(user?.extensions) }
      const extension = profileExtensionOf(certificate, { ...extensions, isOnlyUser: file.users.length === 1 })
      if (!certificate || !keyPem || !extension) return []
      const own = file.contexts?.filter(({ context }) => context?.user === name) ?? []
      const selected = own.find((one) => one.name === (wanted ?? file['current-context']))
      const apis = (file.clusters ?? []).filter(
        (one) => apiAddressOf(one.cluster?.server) && own.some(({ context }) => context.cluster === one.name),
      )
      const namespace = (selected ?? own[0])?.context.namespace
      const contexts = own.map((one) => one.name)
      return { certificate, keyPem, extension, apis, namespace, contexts, isSelected: selected !== undefined }
    })
  } catch {
    // The caller reports it.
    return []
  }
}
