import { GuardLauncher } from '../guard/launcher.ts'
import '../../../../../test/lab/needs-root.ts'
import { mkdirSync, mkdtempSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Subprocess } from 'bun'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { join as connect, Namespace } from '../../../../network/test/namespace.ts'
import { GuardFiles } from '../guard/files.ts'
import * as cgroups from '../guard/freezer.ts'
import { OnLinkHosts } from '../hosts.ts'
import { OwnServer } from '../own-server.ts'
import type { GuardedPod } from '../protocol/records.ts'
import { uninstallAfterPods } from '../uninstall.ts'
import { addWatchdog } from './plain-watchdog.ts'

export const hosts = { b: '192.168.7.3' }
let count = 0

/** The host `a` with a real guard and a pod that keeps appending to a file, and a cable to the host `b`. Its watchdog is a plain file. */
export class GuardedHost {
  readonly worker = mkdtempSync(join(tmpdir(), 'skein-fencing-'))
  readonly files = GuardFiles.of(this)
  readonly network = new Namespace(`guard${++count}`)
  readonly partner = new Namespace(`partner${count}`)
  readonly journal = join(this.worker, 'journal')
  readonly watchdog = addWatchdog(this.worker)
  readonly pod: GuardedPod
  readonly writer: Subprocess
  readonly server: OwnServer
  readonly #cgroup: string

  constructor(hierarchy: string) {
    connect([this.network, 'eth0', '192.168.7.2/24'], [this.partner, 'eth0', `${hosts.b}/24`])
    writeFileSync(this.journal, '')
    this.#cgroup = join(hierarchy, `skein-test-${crypto.randomUUID()}`)
    mkdirSync(join(this.#cgroup, 'container'), { recursive: true })
    const script = 'while printf a >>"$0"; do read -t 0.02; [ $? -gt 128 ] || exit; done'
    this.writer = Bun.spawn(['bash', '-c', script, this.journal], { stdin: 'pipe' })
    writeFileSync(join(this.#cgroup, 'container', 'cgroup.procs'), String(this.writer.pid))
    const freezer = join(this.#cgroup, hierarchy.endsWith('freezer') ? 'freezer.state' : 'cgroup.freeze')
    this.pod = { uid: 'first', name: 'shop/db-0', freezer, isOrdinal: true, volumes: [] }
    const { files, worker: deviceRoot } = this
    const onLink = new OnLinkHosts()
    this.network.enter(() => onLink.of(hosts))
    const sources = {
      found: () => [this.pod],
      isBound: () => true,
      hosts: () => hosts,
      ownAddresses: () => onLink.ownAddresses,
      grants: () => ({}),
    }
    this.server = new OwnServer({
      name: 'a',
      files,
      freezer: cgroups,
      launcher: new GuardLauncher(files, deviceRoot),
      ...sources,
      log: silentLogger,
    })
    const ensure = this.server.launcher.ensure.bind(this.server.launcher)
    this.server.launcher.ensure = () => this.network.enter(ensure)
  }

  get writes() {
    return readFileSync(this.journal, 'latin1')
  }

  async [Symbol.asyncDispose]() {
    cgroups.killPod(this.pod.freezer)
    await uninstallAfterPods(this)
    cgroups.thawPod(this.pod.freezer)
    await this.writer.exited
    for (const folder of [join(this.#cgroup, 'container'), this.#cgroup]) rmdirSync(folder)
    for (const namespace of [this.network, this.partner]) namespace.remove()
    rmSync(this.worker, { recursive: true })
  }
}
