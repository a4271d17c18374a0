/** Stands in for systemd-logind on a server that is only a network namespace. Real hosts have the real one. */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cgroupHierarchies, isCgroupV2 } from './cgroups.ts'
import type { Server } from './server.ts'
import { until } from './until.ts'

export class Logind {
  readonly #directory: string

  /** Must precede the agent's start. */
  constructor(readonly server: Server) {
    const directory = join(server.directory, 'logind')
    this.#directory = directory
    mkdirSync(directory, { recursive: true })
    const scripts = {
      busctl: `case "$*" in
  *InhibitDelayMaxUSec) echo t 3600000000;;
  *PreparingForShutdown) [ -e ${directory}/request ] && echo b true || echo b false;;
  *) exec ${Bun.which('busctl') ?? 'false'} "$@";;
esac`,
      'systemd-inhibit': `echo $$ >${directory}/lock
until [ -e ${directory}/request ]; do sleep 0.5; done
cat ${directory}/request; exec sleep 3600`,
    }
    for (const [name, script] of Object.entries(scripts))
      writeFileSync(join(directory, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
    server.env.PATH = `${directory}:${process.env.PATH}`
  }

  /** Starts the agent in a cgroup that is named like its unit. */
  async boot(flags: string[] = []): Promise<void> {
    const { server } = this
    for (const name of ['request', 'lock']) rmSync(join(this.#directory, name), { force: true })
    const hierarchy = cgroupHierarchies().find((path) => isCgroupV2 || path.endsWith('/pids'))!
    const cgroup = join(hierarchy, server.host.name, 'skein.service')
    mkdirSync(cgroup, { recursive: true })
    await server.start(flags)
    writeFileSync(join(cgroup, 'cgroup.procs'), String(server.pid))
  }

  /** Announces the shutdown, and waits until the agent has released its lock. Then the agent stops, and the power goes off. */
  async shutDown(kind: 'Reboot' | 'PowerOff'): Promise<void> {
    const lock = Bun.file(join(this.#directory, 'lock'))
    await until('the agent holds the lock', () => existsSync(lock.name!))
    const holder = `/proc/${(await lock.text()).trim()}`
    writeFileSync(join(this.#directory, 'request'), `Member=${kind}\n`)
    await until('the agent releases the lock', () => !existsSync(holder), 240_000)
    await this.server.end('SIGTERM')
    await this.server.powerOff()
  }
}
