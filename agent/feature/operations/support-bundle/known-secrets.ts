/** Finds the secret values that this node knows, so that they can be removed from its report. */

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import { readCacheFile } from '../../../../api/remote/disk-cache.ts'
import type { Pod, Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import { journalSuffix } from '../../../../mesh/branch/file-format.ts'
import { parseKeyring } from '../../../../mesh/identity/keyring.ts'
import { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import { keyNumberOf, type ValueCipher } from '../../../../mesh/store/encryption/value-cipher.ts'
import type { Decrypt } from '../../../../mesh/store/replicated/transaction-history.ts'
import { secretCipher } from '../../../cluster/encryption/secret-cipher.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { AgentSettings } from './agent-settings.ts'
import { sensitiveName } from './credential-patterns.ts'
import { journalObjects } from './journal-objects.ts'
import { recentWrites } from './recent-writes.ts'
import { Redactor } from './redactor.ts'
import { StateReader } from './state-reader.ts'

export async function loadRedactor(
  directory: DataDirectory,
  settings: AgentSettings,
  state: StateReader = new StateReader(directory),
): Promise<Redactor> {
  const redactor = new Redactor()
  // Replicas and status updates repeat the same values.
  const seen = new Set<number | bigint>()
  const addAll = async (values: Iterable<string> | AsyncIterable<string>) => {
    try {
      for await (const value of values) {
        const hash = Bun.hash(value)
        if (!seen.has(hash)) redactor.add(value)
        seen.add(hash)
      }
    } catch {
      // The report says so, and leaves out the files that depend on these values.
      redactor.isComplete = false
    }
  }
  await addAll(hostSecrets(directory, settings))
  await addAll(clusterSecrets(directory, state))
  return redactor
}

const readIfPresent = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '')

function filesBelow(folder: string, ending: string): string[] {
  const names = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: 'utf8' }) : []
  return names.filter((name) => name.endsWith(ending)).map((name) => join(folder, name))
}

function* hostSecrets(directory: DataDirectory, { environment, credentialFiles }: AgentSettings): Generator<string> {
  for (const file of [directory.nodeKey, directory.keyring]) yield* readIfPresent(file).match(/[0-9a-f]{64}/g) ?? []
  for (const file of filesBelow(directory.registries, '.toml')) {
    yield* readIfPresent(file)
      .split('\n')
      .filter((line) => /@|authorization/i.test(line) || sensitiveName.test(line))
  }
  for (const line of [...environment, ...credentialFiles.flatMap((file) => readIfPresent(file).split('\n'))]) {
    const [name = '', ...rest] = line.split('=')
    const value = rest.join('=')
    if (sensitiveName.test(name)) yield value
    else if (/proxy/i.test(name) && value.includes('@')) yield value.includes('://') ? value : `http://${value}`
  }
}

/** Reads the keyring only for an encrypted value, so that a node with a damaged keyring loses no more of its report than it must. */
function decryptWith(keyringFile: string): Decrypt {
  let cipher: ValueCipher | undefined
  return (name, value) => {
    if (keyNumberOf(value) === 0) return value
    cipher ??= secretCipher(new LiveKeyring(parseKeyring(keyringFile, readIfPresent(keyringFile))))
    return cipher.decrypt(name, value)
  }
}

/** If a source is unreadable, this throws only after it has yielded the values of the other sources. */
async function* clusterSecrets(
  { apiCache, operationsLog, branch, keyring }: DataDirectory,
  state: StateReader,
): AsyncGenerator<string> {
  const cached = existsSync(apiCache) ? readCacheFile(apiCache).entries : undefined
  const decrypt = decryptWith(keyring)
  let failure: unknown
  async function* objects<Value>(
    resource: 'secrets' | 'nodes' | 'namespaces' | 'services' | 'pods',
  ): AsyncGenerator<Value> {
    if (cached) return yield* cached.flatMap((entry) => (entry.resource === resource ? [entry.object as Value] : []))
    const prefix = `registry/core/${resource}/` as const
    const sources = [
      state.objects<Value>(prefix, decrypt),
      recentWrites<Value>(operationsLog, prefix, decrypt),
      ...filesBelow(branch, journalSuffix).map((file) => journalObjects<Value>(file, prefix, decrypt)),
    ]
    for (const source of sources) {
      try {
        yield* source
      } catch (error) {
        failure = error
      }
    }
  }
  for await (const { data, type } of objects<Secret>('secrets')) {
    for (const [key, encoded] of Object.entries(data ?? {})) {
      if (type === 'kubernetes.io/service-account-token' && key !== 'token') continue
      const bytes = Buffer.from(encoded, 'base64')
      const text = bytes.toString()
      yield* text.includes('\ufffd') ? [encoded, bytes.toString('hex')] : [text]
    }
  }
  // Pods often get the name of a namespace or Service as a setting. The bundle would be useless without these names.
  const names = new Set<string | undefined>()
  for (const resource of ['nodes', 'namespaces', 'services'] as const) {
    for await (const { metadata } of objects<KubernetesObject>(resource)) names.add(metadata?.name)
  }
  for await (const { spec } of objects<Pod>('pods')) {
    for (const value of podValues(spec)) if (!names.has(value)) yield value
  }
  if (failure) throw failure
}

const podFields = new Set(['env', 'command', 'args', 'httpHeaders'])

/** The environment values, commands, arguments and HTTP headers of all containers, probes and hooks. */
function* podValues(value: unknown): Generator<string> {
  if (typeof value !== 'object' || value === null) return
  for (const [key, child] of Object.entries(value)) {
    if (!podFields.has(key) || !Array.isArray(child)) yield* podValues(child)
    else
      for (const item of child) yield typeof item === 'string' ? item.replace(/^--?[\w-]+=/, '') : (item?.value ?? '')
  }
}
