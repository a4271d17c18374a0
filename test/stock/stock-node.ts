/** Kubernetes' own kubelet in this network namespace, with the container runtime of the executable. */
import { mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { openPayload } from '../../agent/payload/payload.ts'
import { Images } from '../../agent/worker/image/images.ts'
import { readHostCapabilities } from '../../agent/worker/runtime/host-capabilities.ts'
import { loadPauseImage, type OpenRuntime, openRuntime } from '../../agent/worker/runtime/open-runtime.ts'
import { removeNode, stateDirectoryOf, testLogger, testWorkerOptions } from '../../agent/worker/test/node.ts'
import { systemClock } from '../../mesh/clock/clock.ts'
import { makeImages } from '../fixtures/images/make.ts'
import { output } from '../lab/command.ts'
import { Program } from './program.ts'

/** What a kubelet would set for the whole machine: it finds it set, and writes into files of this namespace. */
export const kernelSettings = {
  'vm/overcommit_memory': 1,
  'vm/panic_on_oom': 0,
  'kernel/panic': 10,
  'kernel/panic_on_oops': 1,
  'kernel/keys/root_maxkeys': 1_000_000,
  'kernel/keys/root_maxbytes': 25_000_000,
}

export class StockNode {
  readonly directory = mkdtempSync('/tmp/skein-stock-')
  #runtime: OpenRuntime | undefined
  #kubelet: Program | undefined

  async start(kubelet: string, name: string, kubeconfig: string, clientAuthority: string): Promise<void> {
    const { directory } = this
    const log = testLogger('stock')
    for (const [setting, value] of Object.entries(kernelSettings)) {
      const file = join(directory, basename(setting))
      writeFileSync(file, `${value}\n`)
      await output(['mount', '--bind', file, `/proc/sys/${setting}`])
    }
    const payload = await openPayload({ directory: join(directory, 'payload'), log })
    const { cniConfiguration } = testWorkerOptions(directory, payload, log)
    const options = { payload, cniConfiguration, clock: systemClock, log }
    const data = join(directory, 'worker')
    const runtime = await openRuntime(options, data, stateDirectoryOf(directory), readHostCapabilities(directory))
    this.#runtime = runtime
    await loadPauseImage(runtime)
    const images = new Images(runtime.connection, runtime.registry, systemClock, log)
    for (const file of makeImages(['busybox', 'nginx'])) await images.importArchive(file)
    // A kubelet makes the cgroups below its root, and not the root.
    const hierarchies = runtime.facts.cgroupVersion === 2 ? ['.'] : readdirSync('/sys/fs/cgroup')
    for (const name of hierarchies) mkdirSync(join('/sys/fs/cgroup', name, basename(directory)))
    const root = join(directory, 'kubelet')
    mkdirSync(root)
    const configuration = {
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      kind: 'KubeletConfiguration',
      containerRuntimeEndpoint: `unix://${runtime.connection.socketPath}`,
      authentication: { x509: { clientCAFile: clientAuthority } },
      cgroupDriver: runtime.facts.cgroupDriver,
      cgroupRoot: `/${basename(directory)}`,
      failCgroupV1: false,
      failSwapOn: false,
      enforceNodeAllocatable: [],
      evictionHard: { 'memory.available': '1Mi' },
      podLogsDir: join(directory, 'logs'),
      volumePluginDir: join(directory, 'plugins'),
    }
    const file = join(directory, 'kubelet.json')
    await Bun.write(file, JSON.stringify(configuration))
    const flags = { config: file, kubeconfig, 'root-dir': root, 'hostname-override': name, 'node-ip': '10.144.0.1' }
    this.#kubelet = new Program(directory, kubelet, flags)
  }

  /** Its pods have to be gone. */
  async remove(): Promise<void> {
    try {
      await this.#kubelet?.end()
    } finally {
      await this.#runtime?.close(true)
      removeNode(this.directory)
    }
  }
}
