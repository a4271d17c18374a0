import { lstatSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { serverDevicePrefix } from '../../../../api/schema/server-devices.ts'
import { isExtended } from '../../../../api/schema/validation/rule/resource-name.ts'
import { listKernelDirectory, readText } from '../../host/kernel-files.ts'
import type { Plugin } from '../../plugin/plugin-registry.ts'
import { runtimeMessage } from '../../runtime/connection.ts'
import type { ResourcePool } from '../allocation/resource-pool.ts'
import type { DeviceContext } from './device-context.ts'
import type { DevicePlugin } from './device-plugin.ts'
import { type GrpcHandler, grpcHandler, serveGrpc } from './grpc-server.ts'

/** How long the devices of an exited plugin stay in the node's capacity, as in Kubernetes. */
const graceMs = 300_000

/** The device plugins of a node, by resource name. */
export class DevicePlugins {
  readonly #parts: DeviceContext
  readonly #folder: string
  /**
   * Lists every resource that ever had a plugin, one per line, so that after a reboot pods wait for the plugin instead
   * of starting without devices.
   */
  readonly #file: string
  readonly #plugins = new Map<string, DevicePlugin | undefined>()
  #endService: (() => void) | undefined

  constructor(parts: DeviceContext) {
    this.#parts = parts
    this.#folder = join(parts.plugins.directory.path, 'device-plugins')
    this.#file = join(parts.dataDirectory, 'plugin-resources')
    for (const resource of readText(this.#file).split('\n').filter(isExtended)) this.#plugins.set(resource, undefined)
    parts.plugins.handle('DevicePlugin', (plugin) => this.#register(plugin))
  }

  /** Plugins register again when their own socket is removed or the node's socket is created. */
  start(): void {
    for (const path of listKernelDirectory(this.#folder).map((name) => join(this.#folder, name))) {
      if (lstatSync(path, { throwIfNoEntry: false })?.isSocket()) rmSync(path, { force: true })
    }
    this.#endService = serveGrpc(join(this.#folder, 'kubelet.sock'), () => this.#calls(), this.#parts.log)
  }

  stop(): void {
    this.#endService?.()
    for (const plugin of this.#plugins.values()) plugin?.close()
  }

  get resources(): string[] {
    return [...this.#plugins.keys()]
  }

  /** Undefined if no plugin has ever served the resource on this node. */
  supplyOf(resource: string): ResourcePool | undefined {
    return this.#plugins.has(resource) ? (this.#plugins.get(resource) ?? { units: [] }) : undefined
  }

  /** Rejects with the plugin's error message. */
  async ask<T>(
    resource: string,
    question: (plugin: DevicePlugin | undefined) => Promise<T> | undefined,
  ): Promise<T | undefined> {
    try {
      return await question(this.#plugins.get(resource))
    } catch (error) {
      throw new Error(`the device plugin of ${resource} failed: ${runtimeMessage(error)}`)
    }
  }

  async #calls(): Promise<GrpcHandler[]> {
    const { Registration } = await import('../../runtime/generated/plugin/device_plugin_pb.ts')
    const register = grpcHandler(Registration.method.register, async ({ resourceName, endpoint, version }) => {
      const path = join(this.#folder, endpoint)
      if (!path.startsWith(`${this.#folder}/`)) throw new Error('the endpoint has to name a socket beside kubelet.sock')
      await this.#register({ name: resourceName, endpoint: path, versions: [version] })
      return {}
    })
    return [register]
  }

  async #register({ name: resource, endpoint, versions }: Plugin): Promise<() => void> {
    const { log, changed } = this.#parts
    if (!versions.includes('v1beta1')) throw new Error(`version ${versions} is not supported: expected v1beta1`)
    if (!isExtended(resource) || resource.startsWith(serverDevicePrefix)) {
      throw new Error(
        `the ResourceName ${JSON.stringify(resource)} is invalid: expected one of your own domain, such as example.com/gpu`,
      )
    }
    const plugin = await (await import('./device-plugin.ts')).DevicePlugin.connect(endpoint)
    // In Bun 1.5.0, appendFile ignores `flush`.
    if (!this.#plugins.has(resource)) writeFileSync(this.#file, `\n${resource}`, { flag: 'a', flush: true })
    this.#plugins.get(resource)?.close()
    this.#plugins.set(resource, plugin)
    const expire = () => {
      plugin.units = []
    }
    void plugin
      .follow(changed)
      .catch((error: unknown) => log.info('device plugin disconnected', { resource, error: runtimeMessage(error) }))
      .then(() => setTimeout(expire, graceMs).unref())
    return () => plugin.close()
  }
}
