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
import { linkPayload } from '../lab/linked-payload.ts'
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
  #isPrepared = false

  async start(kubelet: string, name: string, kubeconfig: string, clientAuthority: string): Promise<void> {
    await this.startRuntime(['busybox', 'nginx'])
    await this.startKubelet(kubelet, name, kubeconfig, clientAuthority)
  }

  async startRuntime(imageNames: string[]): Promise<OpenRuntime> {
    const { directory } = this
    const log = testLogger('stock')
    const payload = await openPayload({ directory: await linkPayload(join(directory, 'payload')), log })
    const { cniConfiguration } = testWorkerOptions(directory, payload, log)
    const options = { payload, cniConfiguration, clock: systemClock, log }
    const data = join(directory, 'worker')
    const runtime = await openRuntime(options, data, stateDirectoryOf(directory), readHostCapabilities(directory))
    this.#runtime = runtime
    await loadPauseImage(runtime)
    const images = new Images(runtime.connection, runtime.registry, systemClock, log)
    for (const file of makeImages(imageNames)) await images.importArchive(file)
    return runtime
  }

  async #prepareHost(): Promise<void> {
    const { directory } = this
    this.#isPrepared = true
    for (const [setting, value] of Object.entries(kernelSettings)) {
      const file = join(directory, basename(setting))
      writeFileSync(file, `${value}\n`)
      await output(['mount', '--bind', file, `/proc/sys/${setting}`])
    }
    // The paths of device plugins and of the links to logs cannot be configured.
    for (const path of ['/var/lib', '/var/log']) await output(['mount', '-t', 'tmpfs', 'tmpfs', path])
    // A kubelet makes the cgroups below its root, and not the root.
    const hierarchies = this.#runtime!.facts.cgroupVersion === 2 ? ['.'] : readdirSync('/sys/fs/cgroup')
    for (const name of hierarchies) mkdirSync(join('/sys/fs/cgroup', name, basename(directory)), { recursive: true })
  }

  /** Replaces the kubelet if one is running. `settings` are fields of a KubeletConfiguration. */
  async startKubelet(
    kubelet: string,
    name: string,
    kubeconfig: string,
    clientAuthority: string,
    settings: object = {},
  ): Promise<void> {
    const { directory } = this
    const runtime = this.#runtime!
    await this.stopKubelet()
    if (!this.#isPrepared) await this.#prepareHost()
    const root = join(directory, 'kubelet')
    mkdirSync(root, { recursive: true })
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
      ...settings,
    }
    const file = join(directory, 'kubelet.json')
    await Bun.write(file, JSON.stringify(configuration))
    const flags = { config: file, kubeconfig, 'root-dir': root, 'hostname-override': name, 'node-ip': '10.144.0.1' }
    this.#kubelet = new Program(directory, kubelet, flags)
  }

  async stopKubelet(): Promise<void> {
    const kubelet = this.#kubelet
    this.#kubelet = undefined
    await kubelet?.end()
  }

  /** Its pods have to be gone. */
  async remove(): Promise<void> {
    try {
      await this.stopKubelet()
    } finally {
      await this.#runtime?.close(true)
      removeNode(this.directory)
    }
  }
}
