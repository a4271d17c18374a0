/** On each site's network, clients without timeouts keep connections to the pod of one replicated ledger. */
import { type ClientGroup, Clients } from '../../lab/connections/clients.ts'
import { pushPeriodMs } from '../../lab/connections/manifests.ts'
import type { ClientHistory } from '../../lab/connections/records.ts'
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'
import { connectionsHost, connectionsNodePort } from './manifests.ts'

/** A server through which clients connect, as it was when the round began. */
export interface Entry {
  machine: Machine
  address: string
  isIngress: boolean
}

export class Connections implements AsyncDisposable {
  readonly #clients: Clients
  /** By the ID of the clients' group. */
  readonly #entries = new Map<string, Entry>()

  /** Connects a sender and a listener through the Ingress and through the NodePort of each full peer. */
  constructor(world: World) {
    this.#clients = new Clients(world.outside.path('connections'))
    const machines = world.bound?.servers ?? world.peers
    for (const [site, own] of Map.groupBy(machines, (machine) => machine.site)) {
      const groups = own.flatMap((machine) => [true, false].flatMap((isIngress) => this.#groupsOf(machine, isIngress)))
      this.#clients.startOn(site.router, groups, site.name)
    }
  }

  untilServed(): Promise<void> {
    return this.#clients.untilServed(this.#entries.size)
  }

  histories(): (ClientHistory & Entry)[] {
    return this.#clients.histories().map((history) => ({ ...history, ...this.#entries.get(history.group)! }))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#clients[Symbol.asyncDispose]()
  }

  #groupsOf(machine: Machine, isIngress: boolean): ClientGroup[] {
    const { name, address } = machine
    const target = { host: address, port: isIngress ? 80 : connectionsNodePort, name: connectionsHost }
    return (['sends', 'listens'] as const).map((habit) => {
      const id = `the client that ${habit} through the ${isIngress ? 'Ingress' : 'NodePort'} of ${name}`
      this.#entries.set(id, { machine, address, isIngress })
      return { ...target, id, habit, count: 1, protocol: 'websocket', periodMs: pushPeriodMs }
    })
  }
}
