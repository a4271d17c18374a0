import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import { refuseMisnamed } from '../../../config/config-files.ts'
import { readConfigText } from '../../../config/config-text.ts'
import { configDirectory } from '../../../config/location.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { ValueOf } from '../../../framework/flags.ts'
import { decodeSecretData } from '../../../framework/settings.ts'
import type { Warning } from '../../../framework/warning.ts'
import type { Credentials } from '../../../worker/image/credentials.ts'
import { parseReference } from '../../../worker/oci/reference.ts'
import type { RegistryDirectories } from '../../../worker/oci/registry.ts'
import type { registryFlags } from './flags.ts'
import { HostsDirectory } from './hosts-directory.ts'
import { isRegistryHost, parseEndpoint, parseRegistries, type Registries } from './parse-registries.ts'
import { credentialsOf, type PlannedEndpoint, planPull } from './pull-plan.ts'
import { type Redirector, startRedirector } from './redirector.ts'
import { SavedRegistries } from './saved-registries.ts'
import { parseRegistriesSecret } from './settings.ts'
import { type Problem, Source } from './source.ts'
import { registriesNotApplied } from './warnings.ts'

export interface NodeRegistriesOptions {
  file: string
  /** A flag has named the file, so it must exist. */
  isFileRequired: boolean
  secret(): Secret | undefined
  /** The administrator's certs.d. Undefined with an external runtime. */
  certsDirectory: string | undefined
  usesOnlyMirrors: boolean
  /** Keeps the last valid settings of `file` across restarts. */
  savedFile: string
  /** For `skein check`, which must not write `savedFile`. */
  isReadOnly?: boolean
}

export type RegistryOptions = ValueOf<typeof registryFlags> & { worker: { runtimeEndpoint?: string } }

/** The same for the node and for `skein check`. */
export function localOptions(
  options: RegistryOptions,
  directory: DataDirectory,
): Omit<NodeRegistriesOptions, 'secret'> {
  return {
    file: options.registriesFile ?? join(configDirectory(), 'registries.yaml'),
    isFileRequired: options.registriesFile !== undefined,
    certsDirectory: options.worker.runtimeEndpoint ? undefined : directory.registries,
    usesOnlyMirrors: options.usesOnlyMirrors,
    savedFile: directory.savedRegistries,
  }
}

/** The registry settings of one node: its file over the cluster's Secret. Both are checked for changes at each pull. */
export class NodeRegistries {
  readonly #options: NodeRegistriesOptions
  readonly #sources: { secret: Source; file: Source }
  readonly #saved: SavedRegistries
  #saveError: string | undefined
  #hosts: HostsDirectory | undefined
  #redirector: Promise<Redirector> | undefined

  constructor(options: NodeRegistriesOptions) {
    this.#options = options
    this.#saved = new SavedRegistries(options.savedFile, options.file)
    this.#sources = { secret: new Source('secret'), file: new Source('file', this.#saved.read()) }
    this.#read()
  }

  /** Configures containerd for this image. Rejects if the settings that it needs were never valid. */
  async prepare(image: string, directories: RegistryDirectories | undefined): Promise<Credentials[]> {
    const host = parseReference(image)?.host ?? ''
    if (!isRegistryHost(host) || !parseEndpoint(host)) return []
    const plan = this.#plan(host)
    const unusable = [...Object.values(this.#sources), ...plan].find(({ fault }) => fault)
    if (unusable) throw new Error(unusable.fault)
    if (directories) {
      this.#hosts ??= new HostsDirectory(directories)
      const isPlain = plan[0]?.isImplicit && !plan[0].tls
      if (isPlain || this.#ownHostsFile(host)) this.#hosts.remove(host)
      else {
        if (plan.length === 0 || plan.some(({ rewrites }) => rewrites.length > 0))
          this.#redirector ??= startRedirector((registry, index) =>
            parseEndpoint(registry) ? this.#plan(registry).find(({ fault }, at) => at === index && !fault) : undefined,
          )
        this.#hosts.write(host, plan, await this.#redirector)
      }
    }
    return credentialsOf(plan)
  }

  get mirroredCount(): number {
    return this.#read().mirrors.size
  }

  get hasRewrites(): boolean {
    return [...this.#read().mirrors.values()].some(({ rewrites }) => rewrites.length > 0)
  }

  warnings(): Warning[] {
    return this.problems()
      .slice(0, 10)
      .map(({ subject, text }) => registriesNotApplied(subject, text))
  }

  problems(): Problem[] {
    const { mirrors, configs } = this.#read()
    const problems = Object.values(this.#sources).flatMap((source) => source.problems)
    if (configs.get('*')?.credentials && mirrors.size === 0)
      problems.push({
        subject: '*',
        text: 'the login under "*" in registries.yaml goes only to hosts that mirrors lists, and there are none: replace "*" with the registry\'s name',
      })
    const withTls = [...configs].filter(([, { tls }]) => tls)
    for (const host of new Set([...mirrors, ...withTls].map(([name]) => name))) {
      const winner = this.#options.certsDirectory ? this.#ownHostsFile(host) : "the external runtime's configuration"
      const text = `${winner} applies instead of the mirrors and TLS settings for ${host} in registries.yaml`
      if (winner) problems.push({ subject: host, text })
    }
    const pems = withTls.flatMap(([, { tls }]) => [tls!.ca, ...(tls!.client ?? [])])
    for (const path of new Set(pems.flatMap((pem) => (pem && 'path' in pem ? pem.path : []))))
      if (!existsSync(path))
        problems.push({ subject: path, text: `registries.yaml names ${path}, which does not exist` })
    if (this.#saveError)
      problems.push({ subject: 'saved', text: `the last valid registries.yaml was not saved: ${this.#saveError}` })
    return problems
  }

  async stop(): Promise<void> {
    await (await this.#redirector)?.stop()
  }

  #ownHostsFile(host: string): string | undefined {
    const names = [host, host.replace(/:(\d+)$/, '_$1_')]
    return names.map((name) => join(this.#options.certsDirectory!, name, 'hosts.toml')).find(existsSync)
  }

  #plan(host: string): PlannedEndpoint[] {
    return planPull(this.#read(), host, this.#options.usesOnlyMirrors)
  }

  #read(): Registries {
    const { file, isFileRequired } = this.#options
    const secret = this.#options.secret()
    this.#sources.secret.update(
      `${secret?.metadata?.resourceVersion}`,
      () => secret && parseRegistriesSecret(decodeSecretData(secret.data)),
    )
    const stat = existsSync(file) ? statSync(file, { throwIfNoEntry: false }) : undefined
    this.#sources.file.update(`${stat?.ino} ${stat?.size} ${stat?.ctimeMs}`, () => {
      // A power cut during an edit can leave an empty file.
      const previous = this.#sources.file.registries
      if (stat?.size === 0 && (previous?.mirrors.size || previous?.configs.size))
        throw new Error(`${file} is empty: restore it, or delete it to remove its settings`)
      if (stat) return parseRegistries(file, readConfigText(file))
      if (isFileRequired) throw new Error(`--private-registry ${file}: there is no such file`)
      refuseMisnamed(file)
      return undefined
    })
    try {
      if (!this.#options.isReadOnly) this.#saved.write(this.#sources.file.registries)
      this.#saveError = undefined
    } catch (error) {
      this.#saveError = (error as Error).message
    }
    const all = Object.values(this.#sources).flatMap(({ registries }) => registries ?? [])
    return {
      mirrors: new Map(all.flatMap(({ mirrors }) => [...mirrors])),
      configs: new Map(all.flatMap(({ configs }) => [...configs])),
    }
  }
}
