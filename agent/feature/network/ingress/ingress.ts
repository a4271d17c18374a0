import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../../../api/client/client.ts'
import { ingressclasses, ingresses } from '../../../../api/schema/generated/resources.ts'
import { configurationName, proxyDirectory } from './haproxy/paths.ts'
import { controllerName, hasOurStatus, isOurIngress, ownClassName } from './model/classes.ts'
import { gatewayclasses, gateways } from './model/gateway-kinds.ts'
import { ingressRouteKinds, ourIngressRoutes } from './model/traefik-kinds.ts'
import type { IngressOptions, NodeProxy } from './node-proxy.ts'
import { WatchedObjects } from './watch/watched-objects.ts'

/**
 * Waits for the first Ingress or Gateway that Skein must serve. Until then the proxy is not loaded and watches nothing.
 */
export class IngressWatch {
  /** Set once an Ingress or Gateway needs the proxy. */
  proxy: NodeProxy | undefined
  readonly #options: IngressOptions
  readonly #objects: WatchedObjects
  #looking: Promise<void> | undefined
  #leaderClient: Client | undefined
  #isStopped = false

  constructor(options: IngressOptions) {
    this.#options = options
    this.#objects = new WatchedObjects(options.client, options.network.slices, options.log, (ref, object, before) => {
      if (this.proxy) this.proxy.objectChanged(ref, object, before)
      else this.#looking ??= this.#look()
    })
    this.#objects.follow(ingresses)
    this.#objects.follow(ingressclasses)
    this.#objects.followCustom(gatewayclasses, gateways, ...ingressRouteKinds)
    this.#looking = this.#look()
  }

  /** The fenced client with which this node writes statuses as the leader; undefined while it does not lead. */
  lead(client: Client | undefined): void {
    this.#leaderClient = client
    this.proxy?.lead(client)
  }

  /** HAProxy keeps running. */
  async stop(): Promise<void> {
    this.#isStopped = true
    const stopped = this.proxy?.stop()
    this.#objects.stop()
    await Promise.all([stopped, this.#looking])
  }

  async #look(): Promise<void> {
    await this.#objects.synced()
    if (!this.#isAskedFor()) {
      this.#options.network.setProxyServing(false)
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
      ourIngressRoutes(objects).length > 0 ||
      // The last route may have been deleted while the agent was down.
      existsSync(join(proxyDirectory(this.#options.directory.run), configurationName))
    )
  }
}
