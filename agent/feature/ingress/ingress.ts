import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../../api/client/client.ts'
import { ingressclasses, ingresses } from '../../../api/schema/generated/resources.ts'
import { configurationName, proxyDirectory } from './haproxy/paths.ts'
import { controllerName, hasOurStatus, isOurIngress, ownClassName } from './model/classes.ts'
import { gatewayclasses, gateways } from './model/gateway-kinds.ts'
import type { IngressOptions, NodeProxy } from './node-proxy.ts'
import { WatchedObjects } from './watch/watched-objects.ts'

/** Waits for the first Ingress or Gateway that is ours; nothing else of the proxy is loaded or followed before. */
export class IngressWatch {
  /** Once it was asked for. */
  proxy: NodeProxy | undefined
  readonly #options: IngressOptions
  readonly #objects: WatchedObjects
  #looking: Promise<void> | undefined
  #leaderClient: Client | undefined
  #isStopped = false

  constructor(options: IngressOptions) {
    this.#options = options
    this.#objects = new WatchedObjects(options.client, options.network.slices, options.log)
    this.#objects.follow(ingresses)
    this.#objects.follow(ingressclasses)
    this.#objects.followCustom(gatewayclasses, gateways)
    this.#objects.changed = () => {
      this.#looking ??= this.#look()
    }
    this.#looking = this.#look()
  }

  /** The fenced client with which this node writes statuses as the leader; undefined while it does not lead. */
  lead(client: Client | undefined): void {
    this.#leaderClient = client
    this.proxy?.lead(client)
  }

  /** HAProxy goes on. */
  async stop(): Promise<void> {
    this.#isStopped = true
    const stopped = this.proxy?.stop()
    this.#objects.stop()
    await Promise.all([stopped, this.#looking])
  }

  async #look(): Promise<void> {
    await this.#objects.synced()
    if (!this.#isAskedFor()) {
      this.#looking = undefined
      return
    }
    const { NodeProxy } = await import('./node-proxy.ts')
    if (this.#isStopped) return
    this.proxy = new NodeProxy(this.#options, this.#objects)
    this.proxy.lead(this.#leaderClient)
  }

  #isAskedFor(): boolean {
    const objects = this.#objects
    const classes = objects.list(ingressclasses)
    return (
      objects.list(ingresses).some((ingress) => isOurIngress(ingress, classes) || hasOurStatus(ingress)) ||
      objects.list(gatewayclasses).some(({ spec }) => spec?.controllerName === controllerName) ||
      objects.list(gateways).some(({ spec }) => spec?.gatewayClassName === ownClassName) ||
      // The last route may have gone while the agent was away.
      existsSync(join(proxyDirectory(this.#options.directory.run), configurationName))
    )
  }
}
