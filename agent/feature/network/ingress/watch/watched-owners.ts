import type { Client } from '../../../../../api/client/client.ts'
import { ingressclasses, ingresses, namespaces } from '../../../../../api/schema/generated/resources.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { gatewayclasses, gateways, routeKinds } from '../model/gateway-kinds.ts'
import { HostOwners } from '../model/host-owners.ts'
import { ingressRouteKinds } from '../model/traefik-kinds.ts'
import { WatchedObjects } from './watched-objects.ts'

/** The current owners of host names, for a component that does not watch the claiming objects itself. */
export class WatchedOwners {
  readonly #objects: WatchedObjects
  #owners: HostOwners | undefined

  constructor(client: Client, log: Logger, changed: () => void) {
    this.#objects = new WatchedObjects(
      client,
      () => [],
      log,
      () => {
        this.#owners = undefined
        changed()
      },
    )
    for (const ref of [ingresses, ingressclasses, namespaces]) this.#objects.follow(ref)
    this.#objects.followCustom(gatewayclasses, gateways, ...routeKinds, ...ingressRouteKinds)
  }

  /** Waits until every claiming object has been listed. */
  async current(): Promise<HostOwners> {
    await this.#objects.synced()
    this.#owners ??= new HostOwners(this.#objects)
    return this.#owners
  }

  stop(): void {
    this.#objects.stop()
  }
}
