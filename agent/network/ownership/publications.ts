/** What the announcer and the ingress proxy of this node have observed, for the feature that judges published addresses. */
import type { KubernetesObject } from '../../../api/object/object.ts'

/** Who answers at a pool address or at the API's address. */
export interface Announcement {
  address: string
  /** `namespace/name` each. Empty for the API. */
  services: string[]
  /** `routed`: by BGP, which the router decides. `unobserved`: this node cannot hear who answers. */
  state: 'held' | 'unheld' | 'no-network' | 'routed' | 'unobserved'
  holder?: string
  /** While nobody answers: the nodes that should. */
  candidates?: string[]
}

/** One host of an Ingress, IngressRoute or Gateway that this node's proxy should serve. */
export interface PublishedRoute {
  object: KubernetesObject
  host?: string
  /** The first port at which the proxy serves it. */
  port: number
  /** The key of the Service that has its pool addresses. Absent if it is served at the nodes' addresses. */
  poolService?: string
  /** The keys of the Services that get its requests. */
  backends: string[]
}

export class Publications {
  announcements: readonly Announcement[] = []
  routes: readonly PublishedRoute[] = []
  readonly #listeners = new Set<() => void>()

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  setAnnouncements(announcements: readonly Announcement[]): void {
    if (Bun.deepEquals(announcements, this.announcements)) return
    this.announcements = announcements
    for (const listener of this.#listeners) listener()
  }

  setRoutes(routes: readonly PublishedRoute[]): void {
    this.routes = routes
    for (const listener of this.#listeners) listener()
  }
}
