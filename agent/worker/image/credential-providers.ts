import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parse } from 'yaml'
import { goDurationMs } from '../../../api/schema/form.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import { tryProgram } from '../../../mesh/program/program.ts'
import { parseReference } from '../oci/reference.ts'
import { type DockerEntry, type FoundCredentials, matchesImage, matchingCredentials } from './credentials.ts'

export interface ProviderPaths {
  /** A CredentialProviderConfig, as YAML or JSON. */
  configFile: string
  binDirectory: string
}

interface Provider {
  name: string
  apiVersion: string
  matchImages: string[]
  defaultCacheDuration?: string
  args?: string[]
  env?: { name: string; value: string }[]
  tokenAttributes?: { requireServiceAccount?: boolean }
}

interface ProviderResponse {
  kind: string
  apiVersion: string
  cacheKeyType: 'Image' | 'Registry' | 'Global'
  cacheDuration?: string
  auth?: Record<string, DockerEntry>
}

const timeoutMs = 60_000
const maxResponseBytes = 1 << 20
/** The oldest response is dropped at this limit. */
const maxCached = 256

/** Runs the kubelet's credential provider plugins (credentialprovider.kubelet.k8s.io), and caches their responses. */
export class CredentialProviders {
  readonly #paths: ProviderPaths
  readonly #clock: Clock
  readonly #cache = new Map<string, { response: ProviderResponse; untilMs: number }>()
  /** Pods that start together share a call for the same image. */
  readonly #calls = new Map<string, Promise<ProviderResponse>>()

  constructor(paths: ProviderPaths, clock: Clock) {
    this.#paths = paths
    this.#clock = clock
  }

  async find(image: string): Promise<FoundCredentials> {
    const found: FoundCredentials = { credentials: [], problems: [] }
    const providers = await readProviders(this.#paths.configFile).catch((error: Error) => {
      found.problems.push(error.message)
      return []
    })
    for (const provider of providers) {
      if (!provider.matchImages.some((pattern) => matchesImage(pattern, image))) continue
      try {
        const { auth } = await this.#response(provider, image)
        found.credentials.push(...matchingCredentials(image, auth ?? {}).map(({ credentials }) => credentials))
      } catch (error) {
        found.problems.push(`credential provider ${provider.name} failed: ${(error as Error).message}`)
      }
    }
    return found
  }

  async #response(provider: Provider, image: string): Promise<ProviderResponse> {
    const { host, repository } = parseReference(image)!
    const scopes = { Image: `${host}/${repository}`, Registry: host, Global: '' }
    const keyOf = (scope: string) => JSON.stringify([provider, scope])
    for (const scope of Object.values(scopes)) {
      const cached = this.#cache.get(keyOf(scope))
      if (cached && cached.untilMs > this.#clock.monotonicMs()) return cached.response
    }
    const key = keyOf(scopes.Image)
    const running =
      this.#calls.get(key) ??
      run(provider, this.#paths.binDirectory, scopes.Image).finally(() => this.#calls.delete(key))
    this.#calls.set(key, running)
    const response = await running
    const untilMs =
      this.#clock.monotonicMs() + (goDurationMs(`${response.cacheDuration ?? provider.defaultCacheDuration}`) ?? 0)
    if (this.#cache.size >= maxCached) this.#cache.delete(this.#cache.keys().next().value!)
    this.#cache.set(keyOf(scopes[response.cacheKeyType] ?? scopes.Image), { response, untilMs })
    return response
  }
}

/** Returns undefined for invalid text, because the parser's error would quote it. */
function parseQuietly<T>(text: string): Partial<T> | undefined {
  try {
    return parse(text, { logLevel: 'error' }) ?? undefined
  } catch {
    return undefined
  }
}

async function readProviders(file: string): Promise<Provider[]> {
  const providers = parseQuietly<{ providers: Provider[] }>(await readFile(file, 'utf8'))?.providers
  const isValid = (provider: Provider | null) =>
    Array.isArray(provider?.matchImages) &&
    [provider.name, provider.apiVersion, ...provider.matchImages].every((text) => typeof text === 'string') &&
    !provider.name.includes('/')
  if (Array.isArray(providers) && providers.every(isValid)) return providers
  throw new Error(
    `${file} must be a CredentialProviderConfig in which each provider has name, apiVersion and matchImages`,
  )
}

async function run(provider: Provider, directory: string, image: string): Promise<ProviderResponse> {
  const { name, apiVersion, args, env, tokenAttributes } = provider
  if (tokenAttributes?.requireServiceAccount) throw new Error('service account tokens are not supported')
  const { exitCode, outcome, stdout } = await tryProgram([join(directory, name), ...(args ?? [])], {
    env: { ...process.env, ...Object.fromEntries((env ?? []).map((variable) => [variable.name, variable.value])) },
    input: JSON.stringify({ apiVersion, kind: 'CredentialProviderRequest', image }),
    timeoutMs,
    maxOutputBytes: maxResponseBytes,
  })
  if (exitCode !== 0) throw new Error(`it ${outcome}; run it on the node to see its error`)
  const response = parseQuietly<ProviderResponse>(stdout)
  if (response?.kind === 'CredentialProviderResponse' && response.apiVersion === apiVersion) {
    return response as ProviderResponse
  }
  throw new Error(`it printed no CredentialProviderResponse of ${apiVersion}`)
}
