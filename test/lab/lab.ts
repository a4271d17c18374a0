import { constants, existsSync } from 'node:fs'
import { copyFile, cp, link, mkdir, readdir, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join, resolve } from 'node:path'
import type { Subprocess } from 'bun'
import { makeImages } from '../fixtures/images/make.ts'
import { addonDirectory } from './addon-directory.ts'
import { output } from './command.ts'
import { Host } from './host.ts'
import { keepLogs } from './kept-logs.ts'
import { linkPayload } from './linked-payload.ts'
import { killMirrors, releaseDeposedPrimaries } from './mirror-process.ts'
import { type NatKind, NatLab, type Site, type SiteKind, type SiteOptions } from './nat-lab.ts'
import { type RealHost, RealServer } from './real-server.ts'
import { Server } from './server.ts'

export const builtExecutable = resolve(import.meta.dir, '../../dist/skein')

/** What a server gets beside its place. */
export interface ServerEquipment {
  /** Copied to it; the built one by default. */
  executable?: string
  /** Hard-links the executable, so that servers share its disk space and page cache. Nothing may write to it then. */
  sharesExecutable?: boolean
  /** More flags of `skein start`. */
  flags?: string[]
  /** Names of images in its images folder; default busybox and nginx. */
  images?: string[]
  /** See ServerOptions. */
  hasHostname?: boolean
  /** Called when its directory is there, with nothing in it. */
  prepare?(server: Server): Promise<void>
}

/** Hosts and servers of one test or show; closing it leaves nothing behind. */
export class Lab {
  readonly #name: string
  readonly #servers: Server[] = []
  readonly #rendezvous = new Map<string, { host: Host; address: string; child: Subprocess }>()
  readonly #ownHosts = new Set<Host>()
  readonly #stopWatching: () => void
  #segment: NatLab | undefined

  private constructor(name: string) {
    process.env.SKEIN_ADDON_DIRECTORY = addonDirectory
    this.#name = name
    this.#stopWatching = releaseDeposedPrimaries(directoryOf(name))
  }

  /** A lab of its own for a test: two that run at once do not meet. */
  static forTest(name: string): Promise<Lab> {
    return Lab.open(`${name}-${process.pid}`)
  }

  /** Throws with what is missing on this machine, or when a lab of this name was left: `removeLeft` it first. */
  static async open(name: string): Promise<Lab> {
    if (process.getuid!() !== 0) throw new Error('the lab needs root: it makes network namespaces and containers')
    if (!existsSync(builtExecutable)) throw new Error(`${builtExecutable} is missing: run scripts/build first`)
    for (const program of ['ip', 'nsenter', 'kubectl', 'curl']) {
      if (Bun.which(program) === null) throw new Error(`the lab needs the program ${program}: run scripts/test once`)
    }
    await mkdir(directoryOf(name), { mode: 0o700 })
    return new Lab(name)
  }

  /** Removes the lab of that name, which an earlier process has left. */
  static async removeLeft(name: string): Promise<void> {
    const lab = new Lab(name)
    const directory = directoryOf(name)
    keepLogs(directory)
    await killMirrors(Host.all(`${lab.#prefix}-`))
    for (const server of await readdir(directory).catch(() => [])) {
      const host = Host.find(lab.#hostName(server))
      if (host === undefined) continue
      const left = lab.#serverOn(host, server)
      // An agent that is still starting cannot be asked to stop, and `skein uninstall` refuses its directory.
      await left.powerOff()
      await left.remove().catch((error: Error) => console.error(error.message))
    }
    for (const host of Host.all(`${lab.#prefix}-`)) {
      await host.endProcesses()
      await host.remove()
    }
    // The test's own disks. A loop device is released with its last mount.
    const mounts = (await output(['findmnt', '--list', '--noheadings', '--output=TARGET'])).split('\n')
    for (const path of mounts.filter((path) => path.startsWith(`${directory}/`)).reverse())
      await output(['umount', '--lazy', path])
    await lab.close()
  }

  /** The public segment that servers may be on, with routers of sites. */
  async segment(): Promise<NatLab> {
    this.#segment ??= await NatLab.open(this.#prefix)
    return this.#segment
  }

  /** A server with no network but its own loopback, not started yet, with the images of the fixtures in its folder. */
  async server(name: string, options: ServerEquipment = {}): Promise<Server> {
    return this.#equip(await Host.create(this.#hostName(name)), name, { ...options, ownsHost: true })
  }

  /** A server with the public address 51.10.0.NUMBER. */
  async publicServer(name: string, number: number, options: ServerEquipment = {}): Promise<Server> {
    const { host } = await (await this.segment()).publicHost(name, number)
    return this.#equip(host, name, options)
  }

  /** A server 192.168.NUMBER.2 behind a NAT router of its own, whose public address is 51.10.0.NUMBER. */
  async siteServer(name: string, number: number, nat: NatKind, options: ServerEquipment = {}) {
    const { host, router } = await (await this.segment()).site(name, number, nat)
    return { server: await this.#equip(host, name, options), router }
  }

  /** A server in a site of any kind: see `NatLab.internetSite`. */
  async internetServer(
    name: string,
    number: number,
    kind: SiteKind,
    options: ServerEquipment & SiteOptions = {},
  ): Promise<Site & { server: Server }> {
    const site = await (await this.segment()).internetSite(name, number, kind, options)
    const server = await this.#equip(site.host, name, options)
    server.env = site.env
    return { ...site, server }
  }

  /** A server 192.168.NUMBER.LAST on a local network of the segment's. */
  async networkServer(name: string, router: Host, number: number, last: number, equipment: ServerEquipment = {}) {
    const host = await (await this.segment()).networkHost(name, router, number, last)
    return this.#equip(host, name, equipment)
  }

  /** The same as a real host, which is off and has no images. `prepare` may fill its `configDirectory`. */
  async realServer(
    name: string,
    router: Host,
    number: number,
    last: number,
    {
      executable = builtExecutable,
      flags,
      prepare,
      ...machine
    }: RealHost & Pick<ServerEquipment, 'executable' | 'flags' | 'prepare'> = {},
  ): Promise<RealServer> {
    const host = await (await this.segment()).networkHost(name, router, number, last)
    const directory = join(directoryOf(this.#name), name)
    const server = new RealServer({ host, name, directory, cgroupRoot: `/${host.name}`, flags })
    this.#servers.push(server)
    await mkdir(directory)
    await symlink(executable, server.executable)
    await prepare?.(server)
    await server.build(number, last, machine)
    return server
  }

  /** A rendezvous on a public host 51.10.0.NUMBER; it ends with the lab. */
  async rendezvous(name: string, number: number, port: number, executable = builtExecutable): Promise<void> {
    const { host, address } = await (await this.segment()).publicHost(name, number)
    this.#serveRendezvous(name, host, `${address}:${port}`, [], executable)
  }

  get rendezvousPids(): number[] {
    return [...this.#rendezvous.values()].map(({ child }) => child.pid)
  }

  /** The same with IPv6 too. */
  async dualStackRendezvous(name: string, number: number, port: number): Promise<void> {
    const segment = await this.segment()
    const { host } = await segment.publicHost(name, number)
    await segment.addPublicIpv6(host, number)
    this.#serveRendezvous(name, host, `0.0.0.0:${port}`, [])
  }

  /** Cuts its power for a while; it starts again with these flags. */
  async restartRendezvous(name: string, offMs: number, flags: string[] = []): Promise<void> {
    const { host, address, child } = this.#rendezvous.get(name)!
    child.kill('SIGKILL')
    await child.exited
    await Bun.sleep(offMs)
    this.#serveRendezvous(name, host, address, flags)
  }

  #serveRendezvous(name: string, host: Host, address: string, flags: string[], executable = builtExecutable): void {
    const command = host.command([executable, 'rendezvous', '--listen', address, ...flags])
    const log = Bun.file(join(directoryOf(this.#name), `${name}.log`))
    const child = Bun.spawn(['setsid', ...command], { env: process.env, stdin: 'ignore', stdout: log, stderr: log })
    child.unref()
    this.#rendezvous.set(name, { host, address, child })
  }

  async close(): Promise<void> {
    keepLogs(directoryOf(this.#name))
    for (const { child } of this.#rendezvous.values()) child.kill()
    this.#rendezvous.clear()
    for (const server of this.#servers.splice(0)) {
      await server.remove()
      if (this.#ownHosts.delete(server.host)) await server.host.remove()
    }
    this.#stopWatching()
    await this.#segment?.close()
    this.#segment = undefined
    await rm(directoryOf(this.#name), { recursive: true, force: true })
  }

  async #equip(host: Host, name: string, equipment: ServerEquipment & { ownsHost?: boolean }): Promise<Server> {
    // How full this machine is says nothing of the servers that it plays.
    const own = equipment.executable === undefined ? ['--eviction-hard', 'none'] : []
    const server = this.#serverOn(host, name, [...own, ...(equipment.flags ?? [])], equipment.hasHostname)
    this.#servers.push(server)
    if (equipment.ownsHost) this.#ownHosts.add(host)
    await mkdir(server.directory, { recursive: true })
    await equipment.prepare?.(server)
    const images = join(server.dataDirectory, 'images')
    await mkdir(images, { recursive: true, mode: 0o700 })
    for (const archive of makeImages(equipment.images ?? ['busybox', 'nginx']))
      await cp(archive, join(images, basename(archive)))
    if (equipment.executable === undefined) await linkPayload(join(server.dataDirectory, 'payload'))
    const source = equipment.executable ?? builtExecutable
    if (equipment.sharesExecutable) await link(source, server.executable)
    else await copyFile(source, server.executable, constants.COPYFILE_FICLONE)
    return server
  }

  get #prefix(): string {
    return `skein-${this.#name}`
  }

  #hostName(server: string): string {
    return `${this.#prefix}-${server}`
  }

  #serverOn(host: Host, name: string, flags: string[] = [], hasHostname = false): Server {
    const cgroupRoot = `/${this.#hostName(name)}`
    return new Server({ host, name, directory: join(directoryOf(this.#name), name), cgroupRoot, flags, hasHostname })
  }
}

/** Short: a unix socket's path has at most 107 bytes. */
function directoryOf(name: string): string {
  return join(tmpdir(), `skein-lab-${name}`)
}
