import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import { refuseMisnamed } from '../../../config/config-files.ts'
import { readConfigText } from '../../../config/config-text.ts'
import { decodeSecretData } from '../../../framework/settings.ts'
import type { Warning } from '../../../framework/warning.ts'
import type { Credentials } from '../../../worker/image/credentials.ts'
import { parseReference } from '../../../worker/oci/reference.ts'
import type { RegistryDirectories } from '../../../worker/oci/registry.ts'
import { HostsDirectory } from './hosts-directory.ts'
import { isRegistryHost, parseEndpoint, parseRegistries, type Registries } from './parse-registries.ts'
import { credentialsOf, type PlannedEndpoint, planPull } from './pull-plan.ts'
import { type Redirector, startRedirector } from './redirector.ts'
import { parseRegistriesSecret } from './settings.ts'
import { registriesNotApplied } from './warnings.ts'

export interface NodeRegistriesOptions {
  file: string
  /** A flag has named the file, so it must exist. */
  isFileRequired: boolean
  secret(): Secret | undefined
  /** The administrator's certs.d. Undefined with an external runtime. */
  certsDirectory: string | undefined
  usesOnlyMirrors: boolean
}

/** The last valid settings of the file or the Secret. */
class Source {
  registries: Registries | undefined
  problem: string | undefined
  #version: string | undefined

  update(version: string, read: () => Registries | undefined): void {
    if (version === this.#version && this.registries && !this.problem) return
    this.#version = version
    try {
      this.registries = read()
      this.problem = undefined
    } catch (error) {
      this.problem = (error as Error).message
    }
  }
}

/** The registry settings of one node: its file over the cluster's Secret. Both are checked for changes at each pull. */
export class NodeRegistries {
  readonly #options: NodeRegistriesOptions
  readonly #sources = { secret: new Source(), file: new Source() }
  #hosts: HostsDirectory | undefined
  #redirector: Promise<Redirector> | undefined

  constructor(options: NodeRegistriesOptions) {
    this.#options = options
  }

  /** Configures containerd for this image. Rejects if the settings were never valid, since the pull would bypass the mirrors. */
  async prepare(image: string, directories: RegistryDirectories | undefined): Promise<Credentials[]> {
    const host = parseReference(image)?.host ?? ''
    if (!isRegistryHost(host) || !parseEndpoint(host)) return []
    const plan = this.#plan(host)
    const unusable = Object.values(this.#sources).find(({ problem, registries }) => problem && !registries)
    if (unusable) throw new Error(unusable.problem)
    if (directories) {
      this.#hosts ??= new HostsDirectory(directories)
      const isPlain = plan[0]?.isImplicit && !plan[0].tls
      if (isPlain || this.#ownHostsFile(host)) this.#hosts.remove(host)
      else {
        if (plan.length === 0 || plan.some(({ rewrites }) => rewrites.length > 0))
          this.#redirector ??= startRedirector((registry, index) =>
            parseEndpoint(registry) ? this.#plan(registry)[index] : undefined,
          )
        this.#hosts.write(host, plan, await this.#redirector)
      }
    }
    return credentialsOf(plan)
  }

  get mirroredCount(): number {
    return this.#read().mirrors.size
  }

  warnings(): Warning[] {
    const { mirrors, configs } = this.#read()
    const warnings = Object.entries(this.#sources).flatMap(([name, { problem, registries }]) =>
      problem
        ? registriesNotApplied(
            name,
            `${problem} (${registries ? 'the previous settings still apply' : 'image pulls fail'})`,
          )
        : [],
    )
    const withTls = [...configs].filter(([, { tls }]) => tls)
    for (const host of new Set([...mirrors, ...withTls].map(([name]) => name))) {
      const winner = this.#options.certsDirectory ? this.#ownHostsFile(host) : "the external runtime's configuration"
      if (winner)
        warnings.push(
          registriesNotApplied(
            host,
            `${winner} applies instead of the mirrors and TLS settings for ${host} in registries.yaml`,
          ),
        )
    }
    const pems = withTls.flatMap(([, { tls }]) => [tls!.ca, ...(tls!.client ?? [])])
    for (const path of new Set(pems.flatMap((pem) => (pem && 'path' in pem ? pem.path : []))))
      if (!existsSync(path))
        warnings.push(registriesNotApplied(path, `registries.yaml names ${path}, which does not exist`))
    return warnings.slice(0, 10)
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
      if (stat) return parseRegistries(file, readConfigText(file))
      if (isFileRequired) throw new Error(`--private-registry ${file}: there is no such file`)
      refuseMisnamed(file)
      return undefined
    })
    const all = Object.values(this.#sources).flatMap(({ registries }) => registries ?? [])
    return {
      mirrors: new Map(all.flatMap(({ mirrors }) => [...mirrors])),
      configs: new Map(all.flatMap(({ configs }) => [...configs])),
    }
  }
}
