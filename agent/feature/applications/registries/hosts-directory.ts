import { existsSync, mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { writeAtomicallySync } from '../../../../mesh/file/atomic-file.ts'
import { OwnDirectory } from '../../../../mesh/removal/own-directory.ts'
import type { RegistryDirectories } from '../../../worker/oci/registry.ts'
import { type PemSource, registryName } from './parse-registries.ts'
import type { PlannedEndpoint } from './pull-plan.ts'
import type { Redirector } from './redirector.ts'

/** With a `*` entry, pods choose the hosts. Beyond this limit the least recently used directory is removed. */
const maxHosts = 1000

/** Writes containerd's hosts.toml for a registry, which containerd reads at each pull. */
export class HostsDirectory {
  readonly #directories: RegistryDirectories
  readonly #hosts = new Set<string>()

  constructor(directories: RegistryDirectories) {
    this.#directories = directories
  }

  remove(host: string): void {
    const { generated } = this.#directories
    this.#hosts.delete(host)
    if (existsSync(join(generated, host))) new OwnDirectory(generated).removeSync(join(generated, host))
  }

  /** `redirector` is needed for rewrites, and for a plan without endpoints. */
  write(host: string, plan: readonly PlannedEndpoint[], redirector: Redirector | undefined): void {
    this.#hosts.delete(host)
    this.#hosts.add(host)
    if (this.#hosts.size > maxHosts) this.remove(this.#hosts.values().next().value!)
    const directory = join(this.#directories.generated, host)
    mkdirSync(directory, { recursive: true, mode: 0o700 })
    const sections = (plan.length > 0 ? plan : [undefined]).map((endpoint, index) => {
      const pathOf = (pem: PemSource, name: string) =>
        'path' in pem ? pem.path : replace(join(directory, `${index}-${name}.pem`), pem.text)
      const isTls = endpoint && (endpoint.isImplicit || endpoint.url.startsWith('https:'))
      const tls = isTls ? endpoint.tls : undefined
      const files = isTls ? this.#administratorFiles(endpoint.host) : []
      const ca = files.filter((file) => file.endsWith('.crt'))
      const client = files
        .filter((file) => file.endsWith('.cert'))
        .map((file) => [file, files.find((key) => key === `${file.slice(0, -4)}key`) ?? ''])
      if (tls?.ca) ca.push(pathOf(tls.ca, 'ca'))
      if (tls?.client) client.unshift(tls.client.map((pem, at) => pathOf(pem, `client-${at}`)))
      const isDirect = endpoint?.rewrites.length === 0
      if (!isDirect) ca.push(pathOf({ text: redirector!.caPem }, 'redirector'))
      const url = isDirect ? endpoint.url : redirector!.urlOf(host, index)
      const isLast = index >= plan.length - 1
      const settings = {
        // Without `server`, containerd applies its own defaults for the registry.
        server: isLast && !endpoint?.isImplicit && url,
        capabilities: ['pull', 'resolve'],
        override_path: !endpoint?.isImplicit,
        ca: ca.length > 0 && ca,
        client: client.length > 0 && client,
        skip_verify: tls?.skipsVerify,
      }
      const lines = Object.entries(settings).flatMap(([key, value]) =>
        value ? `${key} = ${JSON.stringify(value)}\n` : [],
      )
      return (isLast ? '' : `[host.${JSON.stringify(url)}]\n`) + lines.join('')
    })
    // The top level of the file describes the endpoint that is tried last.
    replace(join(directory, 'hosts.toml'), [sections.pop(), ...sections].join('\n'))
  }

  /** containerd reads only one directory for a registry, so the certificates in certs.d are carried over. */
  #administratorFiles(host: string): string[] {
    const names = [registryName(host).replace(/:(\d+)$/, '_$1_'), registryName(host), '_default']
    const directory = names.map((name) => join(this.#directories.configuration, name)).find(existsSync)
    return directory ? readdirSync(directory).map((name) => join(directory, name)) : []
  }
}

function replace(file: string, text: string): string {
  writeAtomicallySync(file, text, { sync: 'none' })
  return file
}
